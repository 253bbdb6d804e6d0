using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>Finds Consul's version in the catalog, where the leader registers the service <c>consul</c> for each server.</summary>
internal sealed class ServerVersions
{
    private readonly Dictionary<string, Version> _byNode = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the highest version that a server had at its last registration, or null if none was seen.</summary>
    /// <param name="later">The registrations that follow these.</param>
    public Version? FindHighest(ServerVersions later) =>
        later._byNode.UnionBy(_byNode, static pair => pair.Key, _byNode.Comparer).Max(static pair => pair.Value);

    /// <summary>Takes a snapshot's record or a command's body.</summary>
    public void Observe(CommandType type, ReadOnlySpan<byte> encoded)
    {
        if (type != CommandType.Register || encoded.IndexOf("raft_version"u8) < 0) return;
        var reader = new MsgPackReader(encoded);
        RegisterRequest request = RegisterRequestCodec.Read(ref reader);
        if (reader.Failed || request is not { PeerName: "", Service: { Id: "consul", Meta: { } meta } }) return;
        string text = meta.FirstOrDefault(static pair => pair.Key == "version").Value ?? "";
        if (Version.TryParse(text.Split('-', '+')[0], out Version? version)) _byNode[request.Node] = version;
    }
}
