using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>An agent's request counts by client, token and path, highest first.</summary>
/// <param name="Seconds">The length of the sampling period.</param>
/// <param name="Clients">Counts by client address.</param>
/// <param name="Tokens">Counts by token accessor ID; empty if ACLs are disabled.</param>
/// <param name="Paths">Counts by HTTP method and path, or by RPC name.</param>
[ConsulStruct]
internal sealed record TopReport(
    int Seconds, long Requests, IReadOnlyList<TopRow> Clients, IReadOnlyList<TopRow> Tokens, IReadOnlyList<TopRow> Paths);

/// <param name="Milliseconds">The total duration of the requests.</param>
[ConsulStruct]
internal sealed record TopRow(string Name, long Requests, double Milliseconds);
