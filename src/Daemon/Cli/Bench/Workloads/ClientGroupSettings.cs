using System.Net;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Where simulated clients connect, and the names that they use.</summary>
internal sealed record ClientGroupSettings
{
    public required string Datacenter { get; init; }

    /// <summary>The RPC addresses over which the clients are spread.</summary>
    public required IReadOnlyList<IPEndPoint> Servers { get; init; }

    /// <summary>The local addresses over which each server's clients are spread; empty for the default address.</summary>
    public IReadOnlyList<IPAddress> Sources { get; init; } = [];

    /// <summary>Returns the token of the client with a number.</summary>
    public required Func<int, string> GetToken { get; init; }

    public TlsSettings? Tls { get; init; }

    public int FirstNumber { get; init; }

    /// <summary>Starts the names of nodes and services.</summary>
    public string NamePrefix { get; init; } = "";

    public string KeyPrefix { get; init; } = "";

    public SortedMap<string>? NodeMeta { get; init; }

    /// <summary>Whether followers serve the blocking queries from their own state.</summary>
    public bool AllowStale { get; init; }

    /// <summary>Receives the error of each failed RPC, on any thread. The client then retries.</summary>
    public Action<string>? Failed { get; init; }

    public string GetService(int number) => $"{NamePrefix}service-{number}";

    /// <summary>A pool has one connection per server name, so each connection uses another name.</summary>
    public RpcServerAddress GetAddress(IPEndPoint server, int connection) => new(Datacenter, $"{connection}", server, ProtocolVersion: 2);
}
