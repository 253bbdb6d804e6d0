using System.Collections.Concurrent;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Resolves tokens from this server's local state, so that every change takes effect immediately. Each resolved secret is cached until a
/// token, policy or role changes. Thread safe.
/// </summary>
/// <param name="master">The agent master token, empty for none.</param>
internal sealed class LocalTokenResolver(AgentConfig config, StateStore store, Func<string> master, TimeProvider time, ILogger logger)
    : ITokenResolver
{
    private const string Anonymous = "anonymous";

    /// <summary>
    /// Maximum number of cached tokens. A full cache is cleared, and tokens in use are cached again on their next request.
    /// </summary>
    private const int CachedMax = 10_240;

    private readonly PolicyCompiler _compiler = new(
        config.Node.Datacenter, config.Node.Name, Authorizer.FromDefaultPolicy(config.Acl.DefaultPolicy));

    /// <summary>Only the primary datacenter knows whether ACLs have been bootstrapped.</summary>
    private readonly bool _reportsBootstrap = config.ApiVersion.ReportsMissingAclBootstrap
        && (config.Node.PrimaryDatacenter.Length == 0 || config.Node.PrimaryDatacenter == config.Node.Datacenter);

    /// <summary>The secrets in use, also those whose tokens have since been deleted. Pruned when it grows large.</summary>
    private readonly ConcurrentDictionary<string, bool> _resolved = new(StringComparer.Ordinal);

    private volatile Known _known = new(default);

    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret) => new(Resolve(secret));

    /// <inheritdoc cref="ResolveAsync"/>
    public ResolvedToken Resolve(string secret)
    {
        if (secret.Length == 0) secret = Anonymous;
        if (PolicyCompiler.IsMaster(secret, master())) return _compiler.Master;
        ClusterState state = store.Current;
        AclVersion version = state.AclVersion;
        Known known = _known;
        if (!known.Version.Is(version)) _known = known = new Known(version);
        if (!known.Tokens.TryGetValue(secret, out ResolvedToken? found))
        {
            if (AccessErrors.IsReserved(secret)) return ResolvedToken.Reserved;
            found = Find(state, secret);
            // Don't cache unknown secrets: their number is unbounded.
            if (found.Token is null) return found;
            if (known.Tokens.Count >= CachedMax) known.Tokens.Clear();
            known.Tokens[secret] = found;
            if (_resolved.TryAdd(secret, true) && _resolved.Count > 4 * CachedMax) ForgetUnused(known);
        }

        return found.IsExpired(time) ? ResolvedToken.NotFound : found;
    }

    public Task? WaitForChange(ResolvedToken known, CancellationToken cancellation)
    {
        if (known.Token is not { } token) return null;
        var watches = new WatchSet();
        ClusterState state = store.Current;
        _ = state.AclTokenBySecret(token.SecretId, watches);
        AclRole[] roles = [.. (token.Roles ?? []).Select(link => state.AclRole(link.Id, watches).Value).OfType<AclRole>()];
        foreach (AclLink link in roles.SelectMany(static role => role.Policies ?? []).Concat(token.Policies ?? []))
            _ = state.AclPolicy(link.Id, watches);
        if (Resolve(token.SecretId).PermissionsVersion != known.PermissionsVersion) return Task.CompletedTask;

        // Timers do not follow a step of the wall clock, so the wait for an expiry is divided.
        TimeSpan timeout = token.ExpirationTime is not { IsZero: false } end ? TimeSpan.FromDays(1)
            : TimeSpan.FromMilliseconds(Math.Clamp((end.ToUtc() - time.GetUtcNow().UtcDateTime).TotalMilliseconds, 10, 60_000));
        return store.Watches.WaitAsync(watches, state.Version, timeout, cancellation).AsTask();
    }

    /// <summary>Returns whether a secret has recently had a token on this server.</summary>
    public bool HasResolved(string secret) => _resolved.ContainsKey(secret);

    private void ForgetUnused(Known known)
    {
        foreach (string secret in _resolved.Keys.Where(secret => !known.Tokens.ContainsKey(secret))) _resolved.TryRemove(secret, out _);
    }

    private ResolvedToken Find(ClusterState state, string secret)
    {
        if (state.AclTokenBySecret(secret, watches: null).Value is not { } token)
        {
            // In a new cluster, the leader may not have created the anonymous token yet.
            if (secret == Anonymous) return new ResolvedToken { Authorizer = _compiler.Fallback, PermissionsIndex = 0 };
            return _reportsBootstrap && state.AclBootstrapIndex == 0 ? ResolvedToken.NotBootstrapped : ResolvedToken.NotFound;
        }

        var roles = new List<AclRole>();
        foreach (AclLink link in token.Roles ?? [])
        {
            if (state.AclRole(link.Id, watches: null).Value is { } role) roles.Add(role);
            else TokenResolverLog.RoleMissing(logger, link.Id, token.AccessorId);
        }

        var policies = new List<AclPolicy>();
        foreach (string id in roles.SelectMany(static role => role.Policies ?? []).Concat(token.Policies ?? [])
            .Select(static link => link.Id).Distinct(StringComparer.Ordinal))
        {
            if (state.AclPolicy(id, watches: null).Value is { } policy) policies.Add(policy);
            else TokenResolverLog.PolicyMissing(logger, id, token.AccessorId);
        }

        ResolvedToken found = _compiler.Resolve(token, roles, policies, _ => state.AclPermissionsIndex(secret));
        if (found.Error is { } error) TokenResolverLog.Unresolved(logger, token.AccessorId, error);
        return found;
    }

    /// <summary>The resolved tokens cached for one version of the tokens, policies and roles.</summary>
    private sealed class Known(AclVersion version)
    {
        public AclVersion Version => version;

        public ConcurrentDictionary<string, ResolvedToken> Tokens { get; } = new(StringComparer.Ordinal);
    }
}
