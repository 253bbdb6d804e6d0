using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>Finds Consul's version in the catalog, where the leader registers the service <c>consul</c> for each server.</summary>
internal sealed class ServerVersions
{
    /// <summary>The versions that this binary reports. Consul's leader registers them for a server that waits for the import.</summary>
    private static readonly Version[] s_reported = [new(1, 10, 12), new(1, 21, 4)];

    /// <summary>Each server's last version, and the index since which the server has had it. The key is its node ID, or its name.</summary>
    private readonly Dictionary<string, (Version Version, ulong Since)> _byServer = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the version of the Consul servers that have applied the log, or null if none was seen.</summary>
    /// <param name="voters">The IDs of the current voters. Other servers count only if the catalog has none of these.</param>
    public Version? Find(IEnumerable<string> voters)
    {
        (Version Version, ulong Since)[] servers = [.. voters.Where(_byServer.ContainsKey).Select(id => _byServer[id])];
        if (servers.Length == 0) servers = [.. _byServer.Values];
        // Consul has releases with the reported numbers too. If both numbers occur, a waiting server came after Consul's servers.
        return servers.Select(static server => server.Version).Except(s_reported).Max()
            ?? servers.OrderBy(static server => server.Since).Select(static server => server.Version).FirstOrDefault();
    }

    /// <summary>Takes a snapshot's record or a command's body.</summary>
    /// <param name="index">The command's index; null for a record.</param>
    public void Observe(CommandType type, ReadOnlySpan<byte> encoded, ulong? index)
    {
        if (type != CommandType.Register || encoded.IndexOf("raft_version"u8) < 0) return;
        var reader = new MsgPackReader(encoded);
        RegisterRequest request = RegisterRequestCodec.Read(ref reader);
        if (reader.Failed || request is not { PeerName: "", Service: { Id: "consul", Meta: { } meta } service }) return;
        string text = meta.FirstOrDefault(static pair => pair.Key == "version").Value ?? "";
        if (Version.TryParse(text.Split('-', '+')[0], out Version? version))
            Set(request.Id.Length > 0 ? request.Id : request.Node, version, index ?? service.ModifyIndex);
    }

    /// <summary>Takes the registrations that follow these.</summary>
    public void Append(ServerVersions later)
    {
        foreach ((string server, (Version version, ulong since)) in later._byServer) Set(server, version, since);
    }

    private void Set(string server, Version version, ulong since)
    {
        if (_byServer.GetValueOrDefault(server).Version != version) _byServer[server] = (version, since);
    }
}
