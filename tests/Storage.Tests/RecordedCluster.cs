using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Consul.Fast.Consensus;

namespace Consul.Fast.Storage.Tests;

/// <summary>A Raft log recorded from a real Consul cluster, and that cluster's snapshot of it.</summary>
internal static class RecordedCluster
{
    private static readonly Lazy<IReadOnlyList<LogEntry>> Entries = new(static () => ReadLog("log.jsonl.gz"));
    private static readonly Lazy<byte[]> Snapshot = new(static () => ReadState("snapshot.tgz"));
    private static readonly Lazy<IReadOnlyList<LogEntry>> MeshEntries = new(static () => ReadLog("mesh-log.jsonl.gz"));
    private static readonly Lazy<byte[]> MeshSnapshot = new(static () => GetBytes("mesh-state.bin.gz"));

    public static IReadOnlyList<LogEntry> Log => Entries.Value;

    public static byte[] State => Snapshot.Value;

    /// <summary>The path of the snapshot archive.</summary>
    public static string SnapshotFile => GetPath("snapshot.tgz");

    /// <summary>The Raft log of a server with service mesh activity.</summary>
    public static IReadOnlyList<LogEntry> MeshLog => MeshEntries.Value;

    public static byte[] MeshState => MeshSnapshot.Value;

    public static string GetText(string name) => Encoding.UTF8.GetString(GetBytes(name));

    /// <summary>Returns the decompressed contents of a test vector file.</summary>
    public static byte[] GetBytes(string name)
    {
        using FileStream file = File.OpenRead(GetPath(name));
        using var copy = new MemoryStream();
        using var unzipped = new GZipStream(file, CompressionMode.Decompress);
        unzipped.CopyTo(copy);
        return copy.ToArray();
    }

    public static List<LogEntry> ReadLog(string name)
    {
        using FileStream file = File.OpenRead(GetPath(name));
        using var reader = new StreamReader(new GZipStream(file, CompressionMode.Decompress));
        var entries = new List<LogEntry>();
        while (reader.ReadLine() is { } line)
        {
            using JsonDocument json = JsonDocument.Parse(line);
            JsonElement entry = json.RootElement;
            entries.Add(new LogEntry(
                entry.GetProperty("index").GetUInt64(),
                entry.GetProperty("term").GetUInt64(),
                (EntryType)entry.GetProperty("type").GetByte(),
                Hex(entry.GetProperty("data")),
                entry.TryGetProperty("extensions", out JsonElement extensions) ? Hex(extensions) : []));
        }

        return entries;
    }

    /// <summary>Returns the state stream of a snapshot archive.</summary>
    public static byte[] ReadState(string name)
    {
        using FileStream file = File.OpenRead(GetPath(name));
        using var tar = new TarReader(new GZipStream(file, CompressionMode.Decompress));
        while (tar.GetNextEntry() is { } member)
        {
            if (member.Name != "state.bin") continue;
            using var copy = new MemoryStream();
            member.DataStream!.CopyTo(copy);
            return copy.ToArray();
        }

        throw new InvalidDataException("the archive has no state.bin");
    }

    private static byte[] Hex(JsonElement value) => value.ValueKind == JsonValueKind.Null ? [] : Convert.FromHexString(value.GetString()!);

    private static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", name);
}
