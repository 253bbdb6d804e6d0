using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// The Connect CA, which runs on the leader. The primary datacenter signs with the root. A secondary datacenter signs its leaf certificates
/// with an intermediate issued by the primary. Failures are retried and never block the leader.
/// </summary>
internal sealed partial class CertificateAuthority(ConnectContext context, ILogger logger) : ILeaderRoutine
{
    /// <summary>Interval for pruning old roots and for checking whether the intermediate needs renewal.</summary>
    private static readonly TimeSpan s_maintenanceInterval = TimeSpan.FromHours(1);

    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(256));

    /// <summary>How long a request waits for a newly elected leader to initialize the CA.</summary>
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_startStep = TimeSpan.FromMilliseconds(50);

    private volatile CaTerm? _term;
    private readonly BackgroundTask _task = new("CA maintenance", context.Server.Time, logger);

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (!context.Server.Acl.HasMesh) return null;
        var term = new CaTerm();
        _term = term;
        List<Func<CancellationToken, Task>> loops = [];
        if (!context.IsPrimary) loops = [leading => FollowPrimaryAsync(term, leading), leading => RenewAsync(term, leading)];
        else if (!await InitializeAsync(term)) loops = [leading => RetryAsync(term, leading)];
        _task.Start([.. loops, PruneAsync], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync()
    {
        _term = null;
        return _task.StopAsync();
    }

    /// <summary>
    /// Returns the active provider and root, or null if there is none. Waits briefly in case a new leader is still initializing.
    /// </summary>
    public async ValueTask<ActiveCa?> ActiveAsync()
    {
        for (TimeSpan waited = TimeSpan.Zero; ; waited += s_startStep)
        {
            if (_term?.Active is { } active) return active;
            if (waited >= s_startTimeout) return null;
            await Task.Delay(s_startStep, context.Server.Time);
        }
    }

    /// <summary>Applies a new CA configuration. A new key or key type rotates the root, which the old root cross-signs.</summary>
    /// <returns>An error message, or null on success.</returns>
    public async ValueTask<string?> SetConfigurationAsync(CARequest request)
    {
        if (_term is not { } term) return "internal error: CA provider is nil";
        if (request.Configuration is not { } requested) return "the request has no configuration";
        return await term.RunAsync(CaPhase.Reconfiguring, () => ReconfigureAsync(term, requested));
    }

    private async Task<bool> InitializeAsync(CaTerm term)
    {
        if (await term.RunAsync(CaPhase.Initializing, () => InitializePrimaryAsync(term)) is not { } error) return true;
        ConnectLog.NotInitialized(logger, error);
        return false;
    }

    private async Task RetryAsync(CaTerm term, CancellationToken leading)
    {
        var loop = new QueryLoop(s_backoff, context.Server.Time, leading);
        do loop.Fail();
        while (await loop.NextAsync() && term.Active is null && !await InitializeAsync(term));
    }

    /// <summary>Periodically prunes roots that were rotated out so long ago that all their leaf certificates have expired.</summary>
    private async Task PruneAsync(CancellationToken leading)
    {
        while (await context.Server.Time.SleepAsync(s_maintenanceInterval, leading))
        {
            if (await PruneAsync() is { } error) ConnectLog.NotPruned(logger, error);
        }
    }

    private async ValueTask<string?> PruneAsync()
    {
        RpcResult<ProviderSettings> settings = ProviderSettings.Read(context.State.CaConfiguration(watches: null)?.Config);
        if (settings.Error is { } error) return error;
        var roots = context.State.CaRoots(watches: null);
        GoTime limit = GoTime.From((context.Now - (settings.Value.LeafLifetime * 2)).UtcDateTime);
        CARoot[] retained = [.. roots.Value.Where(root => root.Active || root.RotatedOutAt.IsZero || !root.RotatedOutAt.IsBefore(limit))];
        if (retained.Length == roots.Value.Count) return null;
        foreach (CARoot old in roots.Value.Except(retained)) ConnectLog.RootPruned(logger, old.Id);
        return (await context.ApplyAsync(new CARequest { Op = CARequest.SetRoots, Index = roots.Index, Roots = retained })).Error;
    }

    /// <summary>Returns the stored CA configuration. On first start, stores this agent's configuration.</summary>
    private async ValueTask<RpcResult<CAConfiguration>> EnsureConfigurationAsync()
    {
        CAConfiguration? stored = context.State.CaConfiguration(watches: null);
        CAConfiguration next;
        if (stored is null)
        {
            next = context.Options.Initial;
            if (context.IsPrimary && next.ClusterId.Length == 0) next = next with { ClusterId = Guid.NewGuid().ToString() };
        }
        else if (stored.Config?.Pairs.TryGetValue(ProviderSettings.IntermediateKey, out _) ?? false)
        {
            return stored;
        }
        else
        {
            var pairs = (stored.Config?.Pairs ?? SortedMap<object?>.Empty).Append(new(ProviderSettings.IntermediateKey, "8760h0m0s"));
            next = stored with { Config = new FreeMap(pairs) };
        }

        RpcResult<object?> written = await context.ApplyAsync(new CARequest { Op = CARequest.SetConfig, Configuration = next });
        return written.Error is { } error
            ? RpcResult<CAConfiguration>.Fail(error) : context.State.CaConfiguration(watches: null) ?? next;
    }

    /// <summary>Atomically replaces the roots and the configuration, using check-and-set on their current indexes.</summary>
    private async ValueTask<string?> ReplaceAsync(CAConfiguration configuration, CARoot? newRoot)
    {
        var roots = context.State.CaRoots(watches: null);
        IEnumerable<CARoot> next = roots.Value;
        if (newRoot is not null)
        {
            GoTime now = GoTime.From(context.Now.UtcDateTime);
            next = roots.Value.Where(root => root.Id != newRoot.Id)
                .Select(root => root.Active ? root with { Active = false, RotatedOutAt = now } : root).Append(newRoot);
        }

        var request = new CARequest
        {
            Op = CARequest.SetRootsAndConfig,
            Index = roots.Index,
            Roots = [.. next],
            Configuration = configuration with { ModifyIndex = context.State.CaConfiguration(watches: null)?.ModifyIndex ?? 0 },
        };
        RpcResult<object?> replaced = await context.ApplyAsync(request);
        return replaced.Error ?? (replaced.Value is false ? "could not atomically update roots and config" : null);
    }
}
