using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>An agent's request counts by client, token and path, highest first.</summary>
/// <param name="Seconds">The length of the sampling period.</param>
/// <param name="Clients">Counts by client address.</param>
/// <param name="Tokens">Counts by token accessor ID; empty if ACLs are disabled.</param>
/// <param name="Paths">Counts by HTTP method and path, or by RPC name.</param>
/// <param name="Backlogs">The clients whose expensive requests have a standing queue at the end of the period.</param>
/// <param name="Watchers">The blocking queries and streams that are waiting at the end of the period.</param>
[ConsulStruct]
internal sealed record TopReport(
    int Seconds, long Requests, IReadOnlyList<TopRow> Clients, IReadOnlyList<TopRow> Tokens, IReadOnlyList<TopRow> Paths,
    IReadOnlyList<TopBacklog> Backlogs, IReadOnlyList<TopWatchers> Watchers);

/// <param name="Milliseconds">The total duration of the requests that are not blocking queries or streams.</param>
[ConsulStruct]
internal sealed record TopRow(string Name, long Requests, double Milliseconds)
{
    /// <summary>The blocking queries and streams among the requests. Omitted if 0.</summary>
    [Field(OmitEmpty = true)]
    public long Blocking { get; init; }

    /// <summary>In a row of a client, the name of the server that sent or forwarded these RPCs. Omitted for other clients.</summary>
    [Field(OmitEmpty = true)]
    public string Server { get; init; } = "";

    /// <summary>In a row of a token, its description. Omitted unless the caller has <c>acl:read</c> or uses that token.</summary>
    [Field(OmitEmpty = true)]
    public string TokenDescription { get; init; } = "";
}

/// <summary>The waiting requests of one client address to one endpoint.</summary>
/// <param name="Client">The client's address.</param>
/// <param name="Request">The HTTP method and the path without its argument, or the RPC name.</param>
[ConsulStruct]
internal sealed record TopWatchers(string Client, string Request, int Waiting)
{
    /// <summary>The name of the server that sent or forwarded these RPCs. Omitted for other clients.</summary>
    [Field(OmitEmpty = true)]
    public string Server { get; init; } = "";
}

/// <summary>The queued expensive requests of one client address and token.</summary>
/// <param name="Client">The client's address.</param>
/// <param name="Token">The token's accessor ID; empty if ACLs are disabled.</param>
/// <param name="Queued">The number of waiting reads.</param>
/// <param name="Milliseconds">How long the oldest of them has waited.</param>
/// <param name="Rejected">The reads rejected since the queue formed.</param>
/// <param name="Throttled">Whether the client is slowed down in favor of other clients.</param>
[ConsulStruct]
internal sealed record TopBacklog(string Client, string Token, int Queued, double Milliseconds, long Rejected, bool Throttled)
{
    /// <summary>The token's description. Omitted unless the caller has <c>acl:read</c> or uses that token.</summary>
    [Field(OmitEmpty = true)]
    public string TokenDescription { get; init; } = "";
}
