using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>The contents of <c>meta.json</c>, with properties in file order.</summary>
internal sealed class SnapshotMetaJson
{
    /// <summary>The version that Consul writes, and the newest in a snapshot archive.</summary>
    private const int ArchiveVersion = 1;

    public int Version { get; set; }

    [JsonPropertyName("ID")]
    public string? Id { get; set; }

    public ulong Index { get; set; }

    public ulong Term { get; set; }

    /// <summary>The voters' addresses as a msgpack list; the only form of the Raft configuration that the oldest versions read.</summary>
    public byte[]? Peers { get; set; }

    public ConfigurationJson? Configuration { get; set; }

    public ulong ConfigurationIndex { get; set; }

    public long Size { get; set; }

    /// <summary>Encodes an archive's metadata as a single line of JSON.</summary>
    public static byte[] Encode(SnapshotMeta meta) => Encode(meta, ArchiveVersion);

    /// <summary>
    /// Encodes the metadata of a snapshot in a data directory. Its version is the state file's format, so that the commands of an older
    /// binary, which do not read the directory's version file, reject the snapshot instead of reporting it as damaged.
    /// </summary>
    public static byte[] EncodeStored(SnapshotMeta meta) => Encode(meta, (int)StateFormat.Faster);

    /// <exception cref="InvalidDataException">The input is not an archive's metadata that this version can read.</exception>
    public static SnapshotMeta Decode(ReadOnlySpan<byte> text) => Decode(text, ArchiveVersion);

    /// <exception cref="InvalidDataException">The input is not a stored snapshot's metadata that this version can read.</exception>
    public static SnapshotMeta DecodeStored(ReadOnlySpan<byte> text) => Decode(text, (int)StateFormat.Faster);

    private static byte[] Encode(SnapshotMeta meta, int version)
    {
        var json = new SnapshotMetaJson
        {
            Version = version,
            Id = meta.Id,
            Index = meta.Index,
            Term = meta.Term,
            Peers = EncodePeers(meta.Configuration),
            Configuration = ConfigurationJson.From(meta.Configuration),
            ConfigurationIndex = meta.ConfigurationIndex,
            Size = meta.Size,
        };
        return [.. JsonSerializer.SerializeToUtf8Bytes(json, SnapshotMetaContext.Plain.SnapshotMetaJson), (byte)'\n'];
    }

    private static SnapshotMeta Decode(ReadOnlySpan<byte> text, int newestVersion)
    {
        SnapshotMetaJson? json;
        try
        {
            json = JsonSerializer.Deserialize(text, SnapshotMetaContext.Plain.SnapshotMetaJson);
        }
        catch (JsonException error)
        {
            throw new InvalidDataException(error.Message, error);
        }
        if (json is null) throw new InvalidDataException("the object is missing");
        if (json.Version < 0 || json.Version > newestVersion)
            throw new InvalidDataException($"unsupported snapshot version {json.Version}");
        if (json.Configuration?.Servers is { } servers && servers.Any(s => s is null))
            throw new InvalidDataException("a server is missing");
        if (json.Size < 0) throw new InvalidDataException($"negative size {json.Size}");
        var (configuration, index) = json.Version == 0
            ? (DecodePeers(json.Peers), json.Index)
            : (json.Configuration?.ToConfiguration() ?? ClusterConfiguration.Empty, json.ConfigurationIndex);
        return new SnapshotMeta(json.Id ?? "", json.Index, json.Term, configuration, index, json.Size);
    }

    private static byte[] EncodePeers(ClusterConfiguration configuration)
    {
        var voters = configuration.Servers.Where(s => s.Suffrage == Suffrage.Voter).ToArray();
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(buffer);
        writer.WriteArrayHeader(voters.Length);
        foreach (var voter in voters) writer.WriteString(voter.Address);
        return buffer.WrittenSpan.ToArray();
    }

    private static ClusterConfiguration DecodePeers(byte[]? peers)
    {
        var reader = new MsgPackReader(peers);
        var count = reader.ReadArrayHeader();
        var servers = new List<RaftServer>();
        for (var i = 0; i < count && !reader.Failed; i++)
        {
            var address = Encoding.UTF8.GetString(reader.ReadBytes() ?? []);
            servers.Add(new RaftServer(Suffrage.Voter, address, address));
        }
        if (reader.Failed) throw new InvalidDataException("the list of peers is damaged");
        return new ClusterConfiguration(servers);
    }

    internal sealed class ConfigurationJson
    {
        public List<ServerJson>? Servers { get; set; }

        public static ConfigurationJson From(ClusterConfiguration configuration) => new()
        {
            Servers = [.. configuration.Servers.Select(s => new ServerJson { Suffrage = (int)s.Suffrage, Id = s.Id, Address = s.Address })],
        };

        public ClusterConfiguration ToConfiguration() =>
            new([.. (Servers ?? []).Select(s => new RaftServer((Suffrage)s.Suffrage, s.Id ?? "", s.Address ?? ""))]);
    }

    internal sealed class ServerJson
    {
        public int Suffrage { get; set; }

        [JsonPropertyName("ID")]
        public string? Id { get; set; }

        public string? Address { get; set; }
    }
}

[JsonSerializable(typeof(SnapshotMetaJson))]
internal sealed partial class SnapshotMetaContext : JsonSerializerContext
{
    /// <summary>Writes base64 and addresses without escaping.</summary>
    public static readonly SnapshotMetaContext Plain = new(
        new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
