using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>A reason why the old CA cannot be retired yet.</summary>
/// <param name="IsTemporary">Whether it may go away without the operator.</param>
internal sealed record RotationObstacle(string Subject, string Reason, bool IsTemporary);

/// <summary>Brings a new CA to the servers of all datacenters, and finds the agents that still need the old one.</summary>
internal sealed class CaRotation : IDisposable
{
    private readonly ClusterCa _ca;
    private readonly ServerConnection[] _servers;
    private readonly HashSet<string> _oldCaIds;
    private readonly string _newCaId;

    /// <summary>Each server's last response to its issuer.</summary>
    private readonly Dictionary<string, Reply> _sent = new(StringComparer.Ordinal);

    public CaRotation(ClusterDirectory directory, ClusterCa ca, HostIdentity[] servers)
    {
        _ca = ca;
        _servers = [.. servers.Select(server => new ServerConnection(directory, server, ca.Trusted))];
        _oldCaIds = [.. ca.History!.Cas.SkipLast(1).Select(CertificateChains.GetKeyId)];
        _newCaId = CertificateChains.GetKeyId(ca.History.Newest);
    }

    /// <summary>Sends an issuer to each server that lacks one, and returns what still prevents retiring the old CA.</summary>
    public async Task<List<RotationObstacle>> AdvanceAsync()
    {
        await SendAsync(_servers.Where(connection => !HasIssuer(connection)));
        List<RotationObstacle> obstacles = [];
        foreach (IGrouping<string, ServerConnection> datacenter in _servers.GroupBy(static connection => connection.Server.Datacenter))
            obstacles.AddRange(await InspectAsync(datacenter.Key, [.. datacenter]));
        return obstacles;
    }

    /// <summary>Sends every server an issuer with the current history. Returns the errors by server name.</summary>
    public async Task<Dictionary<string, string>> SendIssuersAsync()
    {
        await SendAsync(_servers);
        return _sent.Where(static sent => sent.Value.Error is not null)
            .ToDictionary(static sent => sent.Key, static sent => sent.Value.Error!);
    }

    public void Dispose()
    {
        foreach (ServerConnection connection in _servers) connection.Dispose();
    }

    private bool HasIssuer(ServerConnection connection) => _sent.GetValueOrDefault(connection.Server.Name) is { Error: null };

    private async Task SendAsync(IEnumerable<ServerConnection> connections)
    {
        (string Name, Task<Reply> Reply)[] requests = [.. connections.Select(each => (each.Server.Name, each.SendIssuerAsync(_ca)))];
        foreach ((string name, Task<Reply> reply) in requests) _sent[name] = await reply;
    }

    private async Task<IEnumerable<RotationObstacle>> InspectAsync(string datacenter, ServerConnection[] connections)
    {
        List<RotationObstacle> errors = [];
        foreach (ServerConnection connection in connections)
        {
            Reply sent = _sent[connection.Server.Name];
            (ClusterMember[]? members, string error) = sent.Status == 0 ? (null, sent.Error!) : await connection.ReadMembersAsync();
            if (members is not null) return members.Where(static member => member.IsAlive).Select(FindObstacle).OfType<RotationObstacle>();
            errors.Add(new RotationObstacle($"{connection.Server.Name} in {datacenter}", sent.Error ?? error, !IsRejection(sent)));
        }

        return errors;
    }

    private RotationObstacle? FindObstacle(ClusterMember member)
    {
        if (member.Certificate is not { } certificate) return new(member.Name, "does not report its certificate", IsTemporary: false);
        // A client may have a certificate from the service mesh's CA.
        if (member.IsServer ? certificate.CaId == _newCaId : !_oldCaIds.Contains(certificate.CaId)) return null;
        if (certificate.RenewalDue == 0) return new(member.Name, "does not renew its certificate", IsTemporary: false);
        if (!member.IsServer)
        {
            bool canRenew = _sent.Values.Any(static sent => !IsRejection(sent));
            return new(member.Name, "has not renewed its certificate yet; its log has the reason", canRenew);
        }

        if ((_sent.GetValueOrDefault(member.Name) ?? _sent.GetValueOrDefault(member.Address)) is not { } reply)
            return new(member.Name, $"has no host directory, and no -server flag has its address, {member.Address}", IsTemporary: false);
        return new(member.Name, reply.Error ?? "has not renewed its certificate yet", !IsRejection(reply));
    }

    /// <summary>The server runs without <c>auto_renew</c>, or runs an older version.</summary>
    private static bool IsRejection(Reply reply) => reply.Status is 400 or 403 or 404 or 405;
}
