using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>The CA in the primary datacenter, whose provider holds the root.</content>
internal sealed partial class CertificateAuthority
{
    private const string ForceAdvice = "set ForceWithoutCrossSigning to replace the root without cross-signing";

    /// <summary>Initializes the CA, or checks that the provider still matches the published root. Never replaces that root.</summary>
    private async ValueTask<string?> InitializePrimaryAsync(CaTerm term)
    {
        RpcResult<ICaProvider> opened = await OpenProviderAsync(term, primaryClusterId: null);
        if (opened.Error is { } unopened) return unopened;
        ICaProvider provider = opened.Value;
        if (await provider.PrepareAsync() is { } unprepared) return Misconfigured + unprepared;
        if (provider is BuiltInProvider builtIn && await MoveStagedKeyAsync(term, builtIn) is { } unmoved) return unmoved;
        CARoot? active = context.State.ActiveCaRoot;
        // A published intermediate can sign even if the provider has lost or replaced the root.
        RpcResult<bool> resumed = active is null ? false : await SelectPublishedAsync(provider, active);
        if (resumed.Error is { } unselected) return unselected;
        if (resumed.Value && await ActivateAsync(term, provider, active!) is { } inactive) return inactive;

        RpcResult<CARoot> root = await EnsureRootAsync(provider, context.State.CaConfiguration(watches: null)!, active is null);
        if (root.Error is { } missing) return missing;
        if (active is not null && active.Id != root.Value.Id)
            return $"stored CA root \"{root.Value.Id}\" is not the active root ({active.Id}); restore the active root, or {ForceAdvice}";
        return resumed.Value ? null : await InstallAsync(term, provider, active ?? root.Value, change: null);
    }

    /// <summary>
    /// Keeps the active root if the provider has it. Otherwise rotates to the provider's root, cross-signed by the active root. Signing
    /// continues undisturbed until the change is committed.
    /// </summary>
    private async ValueTask<string?> RotateAsync(CaTerm term, ICaProvider provider, CAConfiguration requested)
    {
        RpcResult<CARoot> made = await EnsureRootAsync(provider, requested, mayGenerate: true);
        if (made.Error is { } missing) return missing;
        CARoot root = made.Value;
        CARoot? active = context.State.ActiveCaRoot;
        bool isSameRoot = active?.Id == root.Id;
        if (isSameRoot) root = active!;
        else if (active is not null && requested.ForceWithoutCrossSigning) ConnectLog.NotCrossSigned(logger);
        else if (active is not null)
        {
            if (term.Active is not { } old) return $"the current CA provider is not initialized; repair it first, or {ForceAdvice}";
            RpcResult<string> signed = await old.Provider.CrossSignAsync(active.RootCert, root.RootCert);
            if (signed.Error is { } unsigned) return unsigned;
            root = root with { IntermediateCerts = [signed.Value] };
        }

        if (await InstallAsync(term, provider, root, requested) is { } error) return error;
        if (isSameRoot) ConnectLog.ConfigurationChanged(logger);
        else ConnectLog.Rotated(logger, requested.Provider, root.Id);
        return null;
    }

    private static async ValueTask<RpcResult<CARoot>> EnsureRootAsync(ICaProvider provider, CAConfiguration configuration, bool mayGenerate)
    {
        RpcResult<string> root = await provider.EnsureRootAsync(mayGenerate);
        return root.Error is not { } error ? RootRecord.Create(root.Value, configuration.Provider, configuration.ClusterId)
            : RpcResult<CARoot>.Fail((mayGenerate ? "error generating CA root certificate: " : "cannot read the CA root: ") + error);
    }
}
