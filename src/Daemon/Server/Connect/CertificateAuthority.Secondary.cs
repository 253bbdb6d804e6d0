using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>
/// The CA in a secondary datacenter, whose leader replicates the primary's roots and obtains an intermediate certificate.
/// </content>
internal sealed partial class CertificateAuthority
{
    /// <summary>Minimum interval between root updates, however often the primary's roots change.</summary>
    private static readonly TimeSpan s_followStep = TimeSpan.FromSeconds(1);

    private static readonly BackoffPolicy s_followBackoff = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(256));

    /// <summary>Returns the primary datacenter's cluster ID; empty until it is known, and in the primary datacenter.</summary>
    private static string GetPrimaryClusterId(CaTerm term) => term.PrimaryRoots.TrustDomain.Split('.')[0];

    /// <summary>Replicates the primary's roots whenever they change.</summary>
    private Task FollowPrimaryAsync(CaTerm term, CancellationToken leading)
    {
        // Reading the roots needs no token.
        var primary = new PrimaryReader(context.Server, context.Others, static () => "", logger);
        return new QueryLoop(s_followBackoff, context.Server.Time, leading) { Interval = s_followStep }.FollowAsync(
            _ => WatchRootsAsync(primary, leading),
            roots => term.RunAsync(async () =>
            {
                term.PrimaryRoots = roots.Value;
                ActiveCa? before = term.Active;
                string? error = term.Error = await AdoptAsync(term);
                // The check retries sooner than this loop, and learns when a new intermediate is due.
                if (error is not null || term.Active?.Intermediate != before?.Intermediate) term.RequestCheck();
                return error;
            }),
            error =>
            {
                if (term.Active is null) ConnectLog.NotInitialized(logger, term.Error = error);
                else ConnectLog.RootsNotReplicated(logger, error);
                primary.SkipNextWait();
            });
    }

    private async ValueTask<RpcResult<IndexedCARoots>> WatchRootsAsync(PrimaryReader primary, CancellationToken leading)
    {
        var request = new DcSpecificRequest { MaxQueryTime = context.Server.Config.Server.MaxQueryTime, Cancellation = leading };
        RpcResult<IndexedCARoots> roots = await primary.WatchAsync(ConnectCaMethods.Roots, request);
        if (roots.Error is not { } error) return roots;
        return RpcResult<IndexedCARoots>.Fail(RpcErrors.IsNoPathToDatacenter(error)
            ? "initialization will be deferred: primary datacenter is unreachable" : "failed to get CA roots from primary DC: " + error);
    }

    /// <summary>Adopts the primary's roots, and ensures that this datacenter has an intermediate signed by the active root.</summary>
    private async ValueTask<string?> AdoptAsync(CaTerm term)
    {
        string clusterId = GetPrimaryClusterId(term);
        if (clusterId.Length == 0) return Misconfigured + "trust domain from primary datacenter is not initialized";
        ICaProvider? old = term.Active?.Provider;
        RpcResult<ICaProvider> provider = await OpenProviderAsync(term, clusterId);
        string? error = provider.Error ?? (await provider.Value.PrepareAsync() is { } unprepared ? Misconfigured + unprepared : null)
            ?? await SignUnderPrimaryAsync(term, provider.Value, change: null, SignerChoice.Published);
        // The provider is replaced if the primary datacenter was rebuilt with another cluster ID.
        if (term.Active?.Provider != old) old?.Dispose();
        if (error is null || term.PrimaryRoots.FindActive() is not { } root || context.State.ActiveCaRoot?.Id == root.Id) return error;
        // Store a new root even without an intermediate, so that services can already trust it. Signing is retried.
        return await CommitAsync(term, change: null, root) ?? error;
    }

    /// <inheritdoc cref="InstallAsync" path="/param[@name!='root']"/>
    private ValueTask<string?> SignUnderPrimaryAsync(CaTerm term, ICaProvider provider, CAConfiguration? change, SignerChoice choice) =>
        term.PrimaryRoots.FindActive() is { } root
            ? InstallAsync(term, provider, root, change, choice) : new("primary datacenter does not have an active root CA for Connect");

    private async ValueTask<RpcResult<string>> RequestIntermediateAsync(string csr, CancellationToken leading)
    {
        string primary = context.PrimaryDatacenter;
        var request = new CASignRequest { Datacenter = primary, Csr = csr, Token = context.Options.ReplicationToken() };
        Task<RpcResult<string>> call = context.Others.CallAsync(ConnectCaMethods.SignIntermediate, request, primary).AsTask();
        // The primary may be waiting for its Vault, which must not delay the end of this term.
        await call.WaitAtMostAsync(Timeout.InfiniteTimeSpan, context.Server.Time, leading);
        if (!call.IsCompleted) return RpcResult<string>.Fail(RpcErrors.NoLeader);
        RpcResult<string> signed = await call;
        if (signed.Error is not { } rejection) return signed;
        ConnectLog.IntermediateRejected(logger, rejection);
        return RpcResult<string>.Fail("the primary datacenter did not sign the intermediate certificate");
    }
}
