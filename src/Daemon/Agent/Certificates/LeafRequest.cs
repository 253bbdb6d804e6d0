using System.Net;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>A request for a leaf certificate, optionally blocking for a newer one.</summary>
internal sealed record LeafRequest
{
    /// <summary>Empty for the agent's datacenter.</summary>
    public string Datacenter { get; init; } = "";

    public string Token { get; init; } = "";

    /// <summary>The service to issue the certificate for; empty for an agent or a mesh gateway.</summary>
    public string Service { get; init; } = "";

    /// <summary>The node name, for an agent certificate.</summary>
    public string Node { get; init; } = "";

    /// <summary>Requests the identity that the mesh gateways of the datacenter share.</summary>
    public bool IsMeshGateway { get; init; }

    public IReadOnlyList<string> DnsNames { get; init; } = [];

    public IReadOnlyList<IPAddress> Addresses { get; init; } = [];

    /// <summary>
    /// Blocks until the certificate has a higher index. 0 does not block, and checks the current certificate immediately.
    /// </summary>
    public ulong MinIndex { get; init; }

    /// <summary>How long to wait; zero for the default.</summary>
    public TimeSpan Wait { get; init; }

    public CancellationToken Cancellation { get; init; }

    /// <summary>The cache key that identifies the request's certificate.</summary>
    public string Key => $"token {Token.Length} {Token}\n{SharedKey}";

    /// <summary>The cache key of the certificate that all authorized tokens share. It differs from every <see cref="Key"/>.</summary>
    public string SharedKey => string.Join(
        '\n',
        [IsMeshGateway ? "gateway" : "shared", Datacenter, Service, Node, .. DnsNames, .. Addresses.Select(static one => one.ToString())]);
}
