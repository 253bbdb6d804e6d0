using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Sends the requests of one run of checks. Each request has a timeout, so an unresponsive agent is reported.</summary>
/// <param name="get">Sends a GET request for a path and a query, to which it adds the datacenter.</param>
/// <param name="datacenter">The datacenter to check, or empty for the agent's datacenter.</param>
/// <param name="cancellation">Ends the run with an <see cref="OperationCanceledException"/>.</param>
internal sealed class DoctorClient(
    Func<string, QueryText?, CancellationToken, Task<Reply>> get, string datacenter, TimeProvider time, CancellationToken cancellation)
{
    private const int TimeoutSeconds = 30;

    private Task<MemberList>? _lan;
    private Task<MemberList>? _wan;
    private Task<Reply>? _servers;

    public string Datacenter => datacenter;

    /// <summary>Whether the servers being checked are in the agent's datacenter, as far as the flags show.</summary>
    public bool IsLocalDatacenter => datacenter.Length == 0;

    /// <summary>The client certificate of the requests; null if they have none.</summary>
    public (X509Certificate2 Certificate, string File)? Certificate { get; init; }

    public DateTimeOffset Now => time.GetUtcNow();

    public async Task<Reply> GetAsync(string path, QueryText? query = null, int timeoutSeconds = TimeoutSeconds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(timeoutSeconds), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            return await get(path, query, end.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return Reply.Unreachable($"no response to GET {path} within {timeoutSeconds} seconds");
        }
    }

    /// <summary>Returns the agent's LAN pool. The list can be large, so a run requests it only once.</summary>
    public Task<MemberList> ListLanAsync() => _lan ??= ListMembersAsync(isWan: false);

    /// <summary>Returns the agent's WAN pool, which is empty on a client agent.</summary>
    public Task<MemberList> ListWanAsync() => _wan ??= ListMembersAsync(isWan: true);

    /// <summary>Returns the servers' reports. An unreachable server delays them, so a run requests them only once.</summary>
    public Task<Reply> SurveyServersAsync() => _servers ??= GetAsync("/v1/operator/servers");

    private async Task<MemberList> ListMembersAsync(bool isWan)
    {
        Reply reply = await GetAsync("/v1/agent/members", new QueryText().AddIf(isWan, "wan", "1"));
        return reply.TryRead(
            root => root.Items().Select(item => new GossipMember(item, isWan)).ToArray(), out GossipMember[]? members, out string error)
            ? new MemberList(members, Error: null) : new MemberList([], error);
    }

    /// <summary>The members that the token may read. If the request failed, the list is empty and has an error.</summary>
    internal sealed record MemberList(GossipMember[] Members, string? Error);
}
