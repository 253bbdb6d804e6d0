using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Mesh;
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
    private const string NotSignedError = "the primary datacenter did not sign the intermediate certificate";

    /// <summary>Minimum interval between root updates, however often the primary's roots change.</summary>
    private static readonly TimeSpan s_followStep = TimeSpan.FromSeconds(1);

    /// <summary>Replicates the primary's roots whenever they change.</summary>
    private Task FollowPrimaryAsync(CaTerm term, CancellationToken leading)
    {
        // Reading the roots needs no token.
        var primary = new PrimaryReader(context.Server, context.Others, static () => "", logger);
        return new QueryLoop(s_backoff, context.Server.Time, leading) { Interval = s_followStep }.FollowAsync(
            _ => WatchRootsAsync(primary, leading),
            roots => term.RunAsync(
                term.Active is null ? CaPhase.Initializing : CaPhase.Reconfiguring, () => AdoptAsync(term, roots.Value)),
            error =>
            {
                if (term.Active is null) ConnectLog.NotInitialized(logger, error);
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
    private async ValueTask<string?> AdoptAsync(CaTerm term, IndexedCARoots roots)
    {
        RpcResult<CAConfiguration> read = await EnsureConfigurationAsync();
        if (read.Error is { } unread) return unread;
        CAConfiguration configuration = read.Value;
        if (BuiltInProvider.ValidateName(configuration.Provider) is { } unknown) return unknown;
        string clusterId = roots.TrustDomain.Split('.')[0];
        if (clusterId.Length == 0) return Misconfigured + "trust domain from primary datacenter is not initialized";
        term.PrimaryRoots = roots;
        RpcResult<BuiltInProvider> provider = await BuiltInProvider.ConfigureAsync(context, configuration.Config, clusterId);
        if (provider.Error is { } misconfigured) return Misconfigured + misconfigured;
        return await SignUnderPrimaryAsync(term, provider.Value, change: null, isRenewal: false);
    }

    private async ValueTask<string?> ReconfigureSecondaryAsync(CaTerm term, BuiltInProvider provider, CAConfiguration requested) =>
        await SignUnderPrimaryAsync(term, provider, requested, isRenewal: ChangesKeyType(term, provider)) is { } error
            ? "Error updating secondary datacenter CA config: " + error : null;

    /// <param name="change">A configuration to store along with the roots, or null to keep the current configuration.</param>
    /// <param name="isRenewal">Whether to request a new intermediate even if a current one exists.</param>
    private async ValueTask<string?> SignUnderPrimaryAsync(
        CaTerm term, BuiltInProvider provider, CAConfiguration? change, bool isRenewal)
    {
        if (term.PrimaryRoots.FindActive() is not { } primaryRoot) return "primary datacenter does not have an active root CA for Connect";
        CARoot? active = context.State.ActiveCaRoot;
        string signing = provider.SigningCertificate;
        bool isCurrent = !isRenewal && signing.Length > 0 && active?.Id == primaryRoot.Id
            && active.SigningKeyId == RootRecord.SigningKeyId(signing);
        if (isCurrent)
        {
            term.Active = new ActiveCa(provider, active!);
            return change is null ? null : await ReplaceAsync(change with { ClusterId = active!.ExternalTrustDomain }, newRoot: null);
        }

        RpcResult<CARoot> signed = await RequestIntermediateAsync(provider, primaryRoot);
        if (signed.Error is { } rejection)
        {
            ConnectLog.IntermediateRejected(logger, rejection);
            // Store a new root even if signing failed, so that services can already trust it. Signing is retried.
            if (active?.Id == primaryRoot.Id) return NotSignedError;
        }

        CARoot root = signed.Error is null ? signed.Value : primaryRoot;
        CAConfiguration configuration = change ?? context.State.CaConfiguration(watches: null) ?? context.Options.Initial;
        if (await ReplaceAsync(configuration with { ClusterId = root.ExternalTrustDomain }, root) is { } error) return error;
        if (signed.Error is not null) return NotSignedError;
        term.Active = new ActiveCa(provider, root);
        ConnectLog.IntermediateReceived(logger);
        return null;
    }

    private async ValueTask<RpcResult<CARoot>> RequestIntermediateAsync(BuiltInProvider provider, CARoot root)
    {
        (string key, string csr) = provider.CreateIntermediateCsr();
        string primary = context.PrimaryDatacenter;
        var request = new CASignRequest { Datacenter = primary, Csr = csr, Token = context.Options.ReplicationToken() };
        RpcResult<string> signed = await context.Others.CallAsync(ConnectCaMethods.SignIntermediate, request, primary);
        if (signed.Error is { } rejection) return RpcResult<CARoot>.Fail(rejection);
        return await provider.SetIntermediateAsync(key, signed.Value, root.RootCert) is { } unusable
            ? RpcResult<CARoot>.Fail("Failed to set the intermediate certificate with the CA provider: " + unusable)
            : RootRecord.WithIntermediate(root, signed.Value);
    }

    /// <summary>Renews the intermediate certificate when half of its lifetime has passed.</summary>
    private async Task RenewAsync(CaTerm term, CancellationToken leading)
    {
        TimeSpan delay = s_maintenanceInterval;
        for (int failures = 0; await context.Server.Time.SleepAsync(delay, leading);)
        {
            string? error = term.Active is { } active && IsHalfOver(active.Provider.SigningCertificate)
                ? await term.RunAsync(
                    CaPhase.Renewing, () => SignUnderPrimaryAsync(term, active.Provider, change: null, isRenewal: true))
                : null;
            if (error is not null) ConnectLog.NotRenewed(logger, error);
            failures = error is null ? 0 : failures + 1;
            delay = error is null ? s_maintenanceInterval : s_backoff.GetDelay(failures, chance: 0);
        }
    }

    private bool IsHalfOver(string pem)
    {
        using X509Certificate2 certificate = CertificateText.Read(pem);
        DateTime from = certificate.NotBefore.ToUniversalTime();
        DateTime half = from + ((certificate.NotAfter.ToUniversalTime() - from) / 2);
        return context.Now.UtcDateTime >= half;
    }
}
