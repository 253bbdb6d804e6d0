using System.Collections.Concurrent;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// Resolves a token again when the agent delivers a result that was authorized earlier: from the agent cache, a view or the leaf cache,
/// after a local wait, or on a log stream. A revocation therefore takes effect within the ACL cache TTL. Thread safe.
/// </summary>
/// <remarks>
/// Cached results exist to outlast an outage of the servers. If the servers do not confirm a token within <see cref="WaitMax"/>, its
/// last known permissions apply, unless <c>acl.down_policy</c> is <c>deny</c>.
/// </remarks>
/// <param name="datacenter">The agent's datacenter.</param>
/// <param name="deniesWhenDown">Whether <c>acl.down_policy</c> is <c>deny</c>.</param>
internal sealed class DeliveryAuthorizer(ITokenResolver tokens, string datacenter, bool deniesWhenDown, TimeProvider time)
{
    /// <summary>Short enough that a DNS client does not time out.</summary>
    internal static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(500);

    /// <summary>For an agent without ACLs.</summary>
    public static readonly DeliveryAuthorizer Open = new(OpenAccess.Instance, "", deniesWhenDown: false, TimeProvider.System);

    /// <summary>
    /// The secrets whose resolution has exceeded <see cref="WaitMax"/> and is still in flight. Deliveries do not wait for them.
    /// </summary>
    private readonly ConcurrentDictionary<string, bool> _overdue = new(StringComparer.Ordinal);

    /// <summary>Returns whether a result was authorized under the caller's current permissions, or those are unknown.</summary>
    public static bool MayDeliver(string? authorizedVersion, ResolvedToken? caller) =>
        caller is null || caller.PermissionsVersion == authorizedVersion;

    /// <summary>
    /// Returns the token's current permissions, or null if the earlier authorization stands: ACLs are disabled, or nothing is known
    /// about the token and the servers are unreachable. Completes synchronously and allocates nothing while the token is cached.
    /// </summary>
    /// <param name="target">The datacenter that the result comes from; empty for the agent's.</param>
    public async ValueTask<ResolvedToken?> ResolveAsync(string secret, string target = "")
    {
        if (!tokens.IsEnabled) return null;
        ResolvedToken? caller = await ResolveInTimeAsync(secret);
        // Other datacenters treat a request with a local token as anonymous.
        bool isAnonymous = caller?.Token is { Local: true } && target.Length > 0 && target != datacenter;
        return isAnonymous ? await ResolveInTimeAsync("") : caller;
    }

    /// <inheritdoc cref="ITokenResolver.WaitForChange"/>
    public Task? WaitForChange(ResolvedToken? known, CancellationToken cancellation) =>
        !tokens.IsEnabled ? Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation)
        : known is null ? null : tokens.WaitForChange(known, cancellation);

    private async ValueTask<ResolvedToken?> ResolveInTimeAsync(string secret)
    {
        ValueTask<ResolvedToken> resolving = tokens.ResolveAsync(secret);
        if (deniesWhenDown) return await resolving;
        ResolvedToken? caller = resolving.IsCompletedSuccessfully ? resolving.Result : await WaitAsync(secret, resolving.AsTask());
        return caller is null or { IsFromDownPolicy: true } ? tokens.FindLastKnown(secret) : caller;
    }

    private async Task<ResolvedToken?> WaitAsync(string secret, Task<ResolvedToken> resolving)
    {
        if (_overdue.ContainsKey(secret)) return null;
        await ((Task)resolving.WaitAsync(WaitMax, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (resolving.IsCompleted) return await resolving;
        if (_overdue.TryAdd(secret, true)) _ = ForgetOverdueAsync(secret, resolving);
        return null;
    }

    private async Task ForgetOverdueAsync(string secret, Task resolving)
    {
        await resolving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _overdue.TryRemove(secret, out _);
    }
}
