using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Server.Connect.Vault;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// The Connect CA, which runs on the leader. It publishes the roots and intermediates whose keys an <see cref="ICaProvider"/> holds. A
/// secondary datacenter signs with an intermediate issued by the primary. Failures are retried and never block the leader.
/// </summary>
internal sealed partial class CertificateAuthority(ConnectContext context, ILogger logger) : ILeaderRoutine
{
    private const string Misconfigured = "error configuring provider: ";

    /// <summary>How long a request waits for a newly elected leader to initialize the CA, or for a change to finish.</summary>
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_startStep = TimeSpan.FromMilliseconds(50);

    private volatile CaTerm? _term;
    private readonly BackgroundTask _task = new("CA maintenance", context.Server.Time, logger);

    /// <summary>The active provider and root, or null if there is none.</summary>
    public ActiveCa? Active => _term?.Active;

    /// <inheritdoc cref="CaTerm.IsBusy"/>
    internal bool IsBusy => _term is { IsBusy: true };

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (!context.Server.Acl.HasMesh) return null;
        var term = new CaTerm(context, leadership);
        _term = term;
        if (DescribeIgnoredSettings() is { } ignored) ConnectLog.SettingsIgnored(logger, ignored);
        // Leadership waits only for the built-in provider, which needs nothing but Raft.
        string provider = (context.State.CaConfiguration(watches: null) ?? context.Options.Initial).Provider;
        bool isLocal = context.IsPrimary && provider == CaProviders.BuiltIn;
        bool isChecked = isLocal && await TryCheckAsync(term);
        List<Func<CancellationToken, Task>> loops = [_ => MaintainAsync(term, isChecked), PruneAsync, ReportAsync];
        if (!context.IsPrimary) loops.Add(leading => FollowPrimaryAsync(term, leading));
        _task.Start(loops, term.Ended);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync()
    {
        CaTerm? term = _term;
        _term = null;
        term?.Dispose();
        return _task.StopAsync();
    }

    /// <summary>Like <see cref="Active"/>, but waits briefly in case a new leader is still initializing.</summary>
    /// <param name="outdated">A value that does not count, because the caller waits for its successor.</param>
    public async ValueTask<ActiveCa?> ActiveAsync(ActiveCa? outdated = null)
    {
        for (TimeSpan waited = TimeSpan.Zero; ; waited += s_startStep)
        {
            if (Active is { } active && active != outdated) return active;
            if (waited >= s_startTimeout) return null;
            await Task.Delay(s_startStep, context.Server.Time);
        }
    }

    /// <summary>Starts a check of the provider in the background, which repairs what it can.</summary>
    public void ReportSigningError(string error)
    {
        context.Server.Metrics.IncrCounter("mesh.ca.sign.failures");
        _term?.RequestCheck(error);
    }

    /// <summary>Returns false after an exception. The stored data may cause it on every leader, so it must not end this term.</summary>
    private async ValueTask<bool> TryCheckAsync(CaTerm term)
    {
        try
        {
            await CheckAsync(term);
            return true;
        }
        catch (Exception ex) when (!term.Ended.IsCancellationRequested)
        {
            BackgroundTask.LogFailure(logger, ex, "CA initialization");
            return false;
        }
    }

    /// <summary>Returns the stored CA configuration. On first start, stores this agent's configuration.</summary>
    private async ValueTask<RpcResult<CAConfiguration>> EnsureConfigurationAsync(CaTerm term)
    {
        CAConfiguration? stored = context.State.CaConfiguration(watches: null);
        CAConfiguration next;
        if (stored is null)
        {
            next = context.Options.Initial;
            if (await RequireLevelAsync(next, raises: true) is { } rejection) return RpcResult<CAConfiguration>.Fail(rejection);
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

        RpcResult<object?> written = await term.ApplyAsync(new CARequest { Op = CARequest.SetConfig, Configuration = next });
        return written.Error is { } error
            ? RpcResult<CAConfiguration>.Fail(error) : context.State.CaConfiguration(watches: null) ?? next;
    }

    /// <summary>Returns the term's provider for the stored configuration, and creates it if necessary.</summary>
    /// <param name="primaryClusterId">The primary datacenter's cluster ID, or null in the primary datacenter.</param>
    private async ValueTask<RpcResult<ICaProvider>> OpenProviderAsync(CaTerm term, string? primaryClusterId)
    {
        if (term.Provider is { } open && open.ClusterId == (primaryClusterId ?? open.ClusterId)) return RpcResult<ICaProvider>.Ok(open);
        RpcResult<CAConfiguration> read = await EnsureConfigurationAsync(term);
        if ((read.Error ?? CaProviders.ValidateName(read.Value.Provider)) is { } error) return RpcResult<ICaProvider>.Fail(error);
        RpcResult<ICaProvider> created = CreateProvider(term, read.Value with { ClusterId = primaryClusterId ?? read.Value.ClusterId });
        if (created.Error is not null) return created;
        if (term.Provider != term.Active?.Provider) term.Provider?.Dispose();
        term.Provider = created.Value;
        return created;
    }

    /// <summary>Creates a supported provider, without contacting anything. The provider stops at the end of the term.</summary>
    private RpcResult<ICaProvider> CreateProvider(CaTerm term, CAConfiguration configuration)
    {
        if (CaProviders.ValidateSettings(configuration, context.IsPrimary) is { } invalid)
            return RpcResult<ICaProvider>.Fail(Misconfigured + invalid);
        (FreeMap? config, string clusterId) = (configuration.Config, configuration.ClusterId);
        return RpcResult<ICaProvider>.Ok(configuration.Provider == CaProviders.Vault
            ? new VaultProvider(context, VaultSettings.Read(config, context.IsPrimary).Value, clusterId, logger, term.Ended)
            : new BuiltInProvider(context, term, ProviderSettings.Read(config).Value, clusterId));
    }
}
