using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Replication.Core;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Collects the replication rules through which keys reach this datacenter. Each leader queries the sources of its own rules, with their
/// tokens, so the search needs no permission that replication lacks. Rules are not cached, and each is followed once. Thread safe.
/// </summary>
/// <param name="rules">This datacenter's rules.</param>
/// <param name="replicationToken">Returns the token to use if a rule has none.</param>
internal sealed class KvUpstreamTracer(
    IServerContext server, IReadOnlyList<KvReplicationRule> rules, DatacenterCaller others, Func<string> replicationToken)
{
    public const string TimedOut = "the source datacenter did not reply in time";

    /// <summary>The part of its remaining time that a datacenter grants to the next, so that it can report a partial result.</summary>
    private const double TimeShare = 0.7;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private string Datacenter => server.Config.Node.Datacenter;

    public MethodTable AddTo(MethodTable table) => table.Serve(KvReplicationMethods.Upstream, ServeAsync);

    public string GetToken(KvReplicationRule rule) => rule.Token.Length > 0 ? rule.Token : replicationToken();

    public KvReplicationLink ToLink(KvReplicationRule rule) => new()
    {
        Datacenter = Datacenter,
        DestinationPrefix = rule.DestinationPrefix,
        SourceDatacenter = rule.SourceDatacenter,
        Prefix = rule.Prefix,
        Excludes = rule.Excludes,
    };

    /// <summary>Returns a rule and the rules upstream of it. Fails only if the rule's own source cannot be queried.</summary>
    public async ValueTask<RpcResult<KvUpstream>> TraceAsync(KvReplicationRule rule, CancellationToken cancellation)
    {
        KvReplicationLink link = ToLink(rule);
        var search = new Search(server.Time.GetTimestamp(), s_timeout, cancellation) { Found = new() { Links = [link] } };
        return await QuerySourceAsync(search, link, GetToken(rule)) is { } error
            ? RpcResult<KvUpstream>.Fail(error) : RpcResult<KvUpstream>.Ok(search.Found);
    }

    private async ValueTask<RpcResult<KvUpstream>> ServeAsync(KvUpstreamRequest request)
    {
        TimeSpan limit = request.MaxQueryTime < s_timeout ? request.MaxQueryTime : s_timeout;
        var search = new Search(server.Time.GetTimestamp(), limit, request.Cancellation) { Found = new() { Links = request.Known } };
        await FollowLocalRulesAsync(search, request.Prefix);
        return RpcResult<KvUpstream>.Ok(search.Found);
    }

    private async Task FollowLocalRulesAsync(Search search, string prefix)
    {
        foreach (KvReplicationRule rule in rules) await FollowAsync(search, prefix, ToLink(rule), GetToken(rule));
    }

    /// <summary>Adds a rule and those upstream of it, if the rule is new and writes under the prefix.</summary>
    private async Task FollowAsync(Search search, string prefix, KvReplicationLink link, string token)
    {
        if (!KvCycles.Overlap(prefix, link.DestinationPrefix) || search.Found.Links.Any(known => KvCycles.IsSame(known, link))) return;
        search.Found = search.Found with { Links = [.. search.Found.Links, link] };
        if (link.SourceDatacenter == Datacenter) await FollowLocalRulesAsync(search, link.Prefix);
        else if (await QuerySourceAsync(search, link, token) is not null) search.Found = search.Found with { IsIncomplete = true };
    }

    /// <returns>The error, or null.</returns>
    private async Task<string?> QuerySourceAsync(Search search, KvReplicationLink link, string token)
    {
        TimeSpan left = search.Limit - server.Time.GetElapsedTime(search.StartedAt);
        if (left <= TimeSpan.Zero) return TimedOut;
        using var limit = new CancellationTokenSource(left, server.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(search.Cancellation, limit.Token);
        var request = new KvUpstreamRequest { Prefix = link.Prefix, Known = search.Found.Links, Token = token };
        (request.Datacenter, request.MaxQueryTime, request.Cancellation) = (link.SourceDatacenter, left * TimeShare, either.Token);
        RpcResult<KvUpstream> result = await others.CallAsync(KvReplicationMethods.Upstream, request, link.SourceDatacenter);
        // Consul lacks the method, and has no rules.
        if (result.Error is { } error) return limit.IsCancellationRequested ? TimedOut : RpcErrors.IsUnknownMethod(error) ? null : error;
        search.Found = result.Value with { IsIncomplete = search.Found.IsIncomplete || result.Value.IsIncomplete };
        return null;
    }

    private sealed record Search(long StartedAt, TimeSpan Limit, CancellationToken Cancellation)
    {
        public required KvUpstream Found { get; set; }
    }
}
