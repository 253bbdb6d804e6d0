using System.Collections.Concurrent;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Resolves ACL tokens through the servers and caches the results. If the servers are unreachable, the down policy applies. That result is
/// not cached, because a failure says nothing about the token. Thread safe.
/// </summary>
/// <param name="master">The agent master token, empty for none.</param>
internal sealed class RemoteTokenResolver(
    AgentConfig config, ITokenSource source, Func<string> master, TimeProvider time, IMetrics metrics, ILogger logger) : ITokenResolver
{
    private const string Anonymous = "anonymous";
    private const int TokensMax = 1024;
    private const int LinkedMax = 128;

    /// <summary>Limits the retries for a token that changes while its policies are being fetched.</summary>
    private const int RoundsMax = 5;

    private static readonly TimeSpan DefaultRoleTtl = KeyDefaults.Duration("acl.role_ttl");

    /// <summary>How long ACLs are assumed to be disabled after a server reported that they are.</summary>
    private static readonly TimeSpan OffTime = TimeSpan.FromSeconds(120);

    private readonly AclConfig _config = config.Acl;
    private readonly PolicyCompiler _compiler = new(
        config.Node.Datacenter, config.Node.Name, Authorizer.FromDefaultPolicy(config.Acl.DefaultPolicy));

    private readonly AgedCache<AclToken> _tokens = new(TokensMax, config.Acl.TokenTtl, time);
    private readonly AgedCache<AclPolicy> _policies = new(LinkedMax, config.Acl.PolicyTtl, time);
    private readonly AgedCache<AclRole> _roles = new(
        LinkedMax, config.Acl.RoleTtl > TimeSpan.Zero ? config.Acl.RoleTtl : DefaultRoleTtl, time);

    private readonly ConcurrentDictionary<string, Ready> _ready = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, TaskCompletionSource<ResolvedToken>> _running = new(StringComparer.Ordinal);
    private readonly ResolvedToken _down = new()
    {
        Authorizer = config.Acl.DownPolicy switch
        {
            "deny" => Authorizer.DenyAll,
            "allow" => Authorizer.AllowAll,
            _ => Authorizer.FromDefaultPolicy(config.Acl.DefaultPolicy),
        },
        PermissionsVersion = "down",
        IsFromDownPolicy = true,
    };

    private long _offUntil = long.MinValue;

    /// <summary>The result of fetching a token or its linked roles and policies.</summary>
    private enum Outcome
    {
        Found,
        Unknown,

        /// <summary>The token has changed; retry.</summary>
        Again,

        /// <summary>No server is reachable, and the cache cannot be used.</summary>
        Down,

        /// <summary>ACLs are disabled on the servers.</summary>
        Off,
    }

    public bool IsEnabled => true;

    /// <summary>
    /// Returns the end of the local Raft log, on a server in a secondary datacenter. The indexes of a fetched token belong to the primary's
    /// log, so its permissions count as changed when this server first sees their version.
    /// </summary>
    public Func<ulong> GetLogEnd { private get; init; } = static () => ResolvedToken.UnknownIndex;

    private bool ExtendsCache => _config.DownPolicy is "extend-cache" or "async-cache";

    public ValueTask<ResolvedToken> ResolveAsync(string secret)
    {
        if (secret.Length == 0) secret = Anonymous;
        long now = time.GetTimestamp();
        if (now < Volatile.Read(ref _offUntil)) return new(ResolvedToken.Unchecked);
        if (PolicyCompiler.IsMaster(secret, master())) return new(_compiler.Master);
        if (AccessErrors.IsReserved(secret)) return new(ResolvedToken.Reserved);
        if (_ready.TryGetValue(secret, out Ready? ready))
        {
            bool isFresh = now < ready.FreshUntil;
            bool renews = !isFresh && _config.DownPolicy == "async-cache" && ready.Token.Error is null;
            if (renews && !_running.ContainsKey(secret)) _ = JoinAsync(secret);
            if (isFresh || renews)
            {
                metrics.IncrCounter("acl.token.cache_hit");
                return new(UnlessExpired(ready.Token));
            }
        }

        metrics.IncrCounter("acl.token.cache_miss");
        return new(JoinAsync(secret));
    }

    public ResolvedToken? FindLastKnown(string secret) =>
        _ready.TryGetValue(secret.Length == 0 ? Anonymous : secret, out Ready? ready) ? UnlessExpired(ready.Token) : null;

    private ResolvedToken UnlessExpired(ResolvedToken token) => token.IsExpired(time) ? ResolvedToken.NotFound : token;

    /// <summary>Resolves a token, or joins a resolution of the same token that is already in flight.</summary>
    private async Task<ResolvedToken> JoinAsync(string secret)
    {
        var own = new TaskCompletionSource<ResolvedToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource<ResolvedToken> running = _running.GetOrAdd(secret, own);
        if (running != own) return await running.Task;
        ResolvedToken found = _down;
        try
        {
            found = await QueryAsync(secret);
            return found;
        }
        finally
        {
            _running.TryRemove(secret, out _);
            own.SetResult(found);
        }
    }

    private async Task<ResolvedToken> QueryAsync(string secret)
    {
        for (int round = 0; round < RoundsMax; round++)
        {
            var links = new Links();
            Outcome outcome = await FindTokenAsync(secret, links);
            if (outcome == Outcome.Found) outcome = await FindRolesAsync(secret, links);
            if (outcome == Outcome.Found) outcome = await FindPoliciesAsync(secret, links);
            switch (outcome)
            {
                case Outcome.Found:
                    ResolvedToken found = _compiler.Resolve(links.Token!, links.Roles, links.Policies, GetFirstSeen);
                    return Keep(secret, UnlessExpired(found), links.FreshUntil);
                case Outcome.Unknown: return Keep(secret, ResolvedToken.NotFound, links.FreshUntil);
                case Outcome.Down: return _down;
                case Outcome.Off:
                    Volatile.Write(ref _offUntil, time.GetTimestamp() + (long)(OffTime.TotalSeconds * time.TimestampFrequency));
                    ClientAccessLog.Off(logger);
                    return ResolvedToken.Unchecked;
            }
        }

        return ResolvedToken.NotFound;

        ulong GetFirstSeen(string version) =>
            FindLastKnown(secret) is { } known && known.PermissionsVersion == version ? known.PermissionsIndex : GetLogEnd();
    }

    private ResolvedToken Keep(string secret, ResolvedToken found, long freshUntil)
    {
        if (_ready.Count >= TokensMax) _ready.Clear();
        _ready[secret] = new Ready(found, freshUntil);
        return found;
    }

    private async ValueTask<Outcome> FindTokenAsync(string secret, Links links)
    {
        bool isKnown = _tokens.TryGet(secret, out AclToken? token, out long freshUntil);
        if (!isKnown || time.GetTimestamp() >= freshUntil)
        {
            RpcResult<AclToken?> result = await source.TokenAsync(secret);
            if (result.Error is null) token = result.Value;
            else if (RpcErrors.IsTokenNotFound(result.Error)) token = null;
            else if (AccessErrors.IsDisabled(result.Error)) return Outcome.Off;
            else
            {
                ClientAccessLog.LookupFailed(logger, result.Error);
                if (!isKnown || !ExtendsCache) return Outcome.Down;
            }

            freshUntil = _tokens.Set(secret, token);
        }

        links.Token = token;
        links.Limit(freshUntil);
        return token is null ? Outcome.Unknown : Outcome.Found;
    }

    private ValueTask<Outcome> FindRolesAsync(string secret, Links links) => FindLinkedAsync(
        secret, links, _roles, GetIds(links.Token!.Roles), source.RolesAsync, static role => role.Id, links.Roles);

    private ValueTask<Outcome> FindPoliciesAsync(string secret, Links links) => FindLinkedAsync(
        secret, links, _policies, GetIds([.. links.Token!.Policies ?? [], .. links.Roles.SelectMany(static role => role.Policies ?? [])]),
        source.PoliciesAsync, static policy => policy.Id, links.Policies);

    private static string[] GetIds(IReadOnlyList<AclLink>? all) =>
        [.. (all ?? []).Select(static link => link.Id).Distinct(StringComparer.Ordinal)];

    /// <summary>Looks up linked roles or policies, fetching only those that are missing from the cache or expired.</summary>
    private async ValueTask<Outcome> FindLinkedAsync<T>(
        string secret, Links links, AgedCache<T> cache, string[] ids,
        Func<string, IReadOnlyList<string>, ValueTask<RpcResult<IReadOnlyList<T>>>> fetch, Func<T, string> getId, List<T> found)
        where T : class
    {
        long now = time.GetTimestamp();
        var known = new Dictionary<string, (T? Value, long FreshUntil)>(StringComparer.Ordinal);
        var wanted = new List<string>();
        foreach (string id in ids)
        {
            bool isKnown = cache.TryGet(id, out T? value, out long freshUntil);
            if (isKnown) known.Add(id, (value, freshUntil));
            if (!isKnown || now >= freshUntil) wanted.Add(id);
        }

        if (wanted.Count > 0)
        {
            RpcResult<IReadOnlyList<T>> result = await fetch(secret, wanted);
            if (result.Error is { } error)
            {
                if (RpcErrors.IsAclDenied(error))
                {
                    _tokens.Drop(secret);
                    return Outcome.Again;
                }

                ClientAccessLog.LookupFailed(logger, error);
                if (!ExtendsCache || !wanted.TrueForAll(known.ContainsKey)) return Outcome.Down;
            }

            // If the RPC failed, extend the TTL of the cached values.
            foreach (string id in wanted)
            {
                T? value = result.Error is null ? result.Value.FirstOrDefault(each => getId(each) == id) : known[id].Value;
                known[id] = (value, cache.Set(id, value));
            }
        }

        foreach ((T? value, long freshUntil) in known.Values)
        {
            links.Limit(freshUntil);
            if (value is not null) found.Add(value);
        }

        return Outcome.Found;
    }

    /// <param name="FreshUntil">The earliest expiry of the token, roles and policies that the result was computed from.</param>
    private sealed record Ready(ResolvedToken Token, long FreshUntil);

    private sealed class Links
    {
        public AclToken? Token { get; set; }

        public List<AclRole> Roles { get; } = [];

        public List<AclPolicy> Policies { get; } = [];

        public long FreshUntil { get; private set; } = long.MaxValue;

        public void Limit(long freshUntil) => FreshUntil = Math.Min(FreshUntil, freshUntil);
    }
}
