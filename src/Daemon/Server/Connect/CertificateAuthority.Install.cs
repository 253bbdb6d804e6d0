using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>The steps that make a provider sign under a root, which are the same in every datacenter and for every provider.</content>
internal sealed partial class CertificateAuthority
{
    private enum SignerChoice
    {
        /// <summary>The published intermediate, if the provider can use it.</summary>
        Published,

        /// <summary>A new intermediate, because the published one is due.</summary>
        Renewal,

        /// <summary>A new intermediate, which is published only if it can sign.</summary>
        Replacement,
    }

    /// <summary>Obtains an intermediate unless the published one is usable, commits the result, and activates the provider.</summary>
    /// <param name="root">The root to publish, without the new intermediate.</param>
    /// <param name="change">A configuration to test and to store along with the roots, or null to keep the current one.</param>
    private async ValueTask<string?> InstallAsync(
        CaTerm term, ICaProvider provider, CARoot root, CAConfiguration? change, SignerChoice choice = SignerChoice.Published)
    {
        CARoot? active = context.State.ActiveCaRoot, published = active?.Id == root.Id ? active : null;
        RpcResult<bool> selected = published is null || choice != SignerChoice.Published
            ? false : await SelectPublishedAsync(provider, published);
        if (selected.Error is { } unselected) return unselected;
        RpcResult<CARoot> next = selected.Value ? published! : await AddSignerAsync(term, provider, root);
        if (next.Error is { } unsigned) return unsigned;
        CARoot? crossSigner = published is null && context.IsPrimary && change is { ForceWithoutCrossSigning: false } ? active : null;
        bool needsTrial = change is not null || choice == SignerChoice.Replacement;
        if (needsTrial && await TryLeafAsync(provider, next.Value, crossSigner) is { } failure)
        {
            return selected.Value ? await InstallAsync(term, provider, root, change, SignerChoice.Replacement)
                : "the CA could not sign usable certificates afterwards, so nothing was changed: " + failure;
        }

        bool isUnchanged = ReferenceEquals(next.Value, published);
        return await CommitAsync(term, change, isUnchanged ? null : next.Value) ?? await ActivateAsync(term, provider, next.Value);
    }

    /// <summary>Selects the intermediate that a published root lists. Returns false if it has expired or its key is missing.</summary>
    private async ValueTask<RpcResult<bool>> SelectPublishedAsync(ICaProvider provider, CARoot root) =>
        !provider.SignsWithRoot && RootRecord.FindIntermediate(RootRecord.WithoutExpired(root, context.Now)) is { } intermediate
            ? await provider.SelectIntermediateAsync(intermediate) : false;

    /// <summary>Returns the root with a certificate for which the provider has the key: a new intermediate, or the root itself.</summary>
    private async ValueTask<RpcResult<CARoot>> AddSignerAsync(CaTerm term, ICaProvider provider, CARoot root)
    {
        if (provider.SignsWithRoot)
            return RootRecord.FindIntermediate(root) is null ? root : root with { SigningKeyId = RootRecord.SigningKeyId(root.RootCert) };
        RpcResult<string> csr = await provider.CreateIntermediateCsrAsync();
        if (csr.Error is { } ungenerated) return RpcResult<CARoot>.Fail("error generating the intermediate's key: " + ungenerated);
        RpcResult<string> signed = context.IsPrimary
            ? await provider.SignIntermediateAsync(SigningRequest.Read(csr.Value), isForSecondary: false)
            : await RequestIntermediateAsync(csr.Value, term.Ended);
        if (signed.Error is { } unsigned) return RpcResult<CARoot>.Fail(unsigned);
        // A Consul primary with the Vault provider appends its root.
        string certificate = CertificateText.First(signed.Value);
        string? error = IntermediateCheck.Validate(certificate, root.RootCert, new SpiffeSigning(provider.ClusterId), context.Now)
            ?? await provider.ImportIntermediateAsync(certificate, root.RootCert);
        if (error is not null) return RpcResult<CARoot>.Fail("Failed to set the intermediate certificate with the CA provider: " + error);
        if (!context.IsPrimary) ConnectLog.IntermediateReceived(logger);
        return RootRecord.WithIntermediate(RootRecord.WithoutExpired(root, context.Server.Retention.GetUtcNow()), certificate);
    }

    /// <summary>Makes a provider sign under a committed root. It replaces the active provider even if there is an error.</summary>
    private async ValueTask<string?> ActivateAsync(CaTerm term, ICaProvider provider, CARoot root)
    {
        ActiveCa? previous = term.Active;
        var next = new ActiveCa(provider, root);
        string? error = provider.SignsWithRoot ? null : await provider.ActivateIntermediateAsync();
        if (term.Provider != provider && term.Provider != previous?.Provider) term.Provider?.Dispose();
        if (previous?.Provider != provider || previous.Intermediate != next.Intermediate) term.SigningError = null;
        (term.Active, term.Provider) = (next, provider);
        string name = context.State.CaConfiguration(watches: null)?.Provider ?? "";
        if (previous is null) ConnectLog.Initialized(logger, name, root.Id);
        if (error is not null) return "the intermediate certificate is published, but not active yet: " + error;
        if (previous?.Intermediate is { } replaced && replaced != next.Intermediate
            && await provider.DeleteIntermediateAsync(replaced) is { } undeleted)
        {
            ConnectLog.NotCleanedUp(logger, name, undeleted);
        }

        return null;
    }

    /// <summary>Stores a configuration, a new active root, both atomically, or neither.</summary>
    private async ValueTask<string?> CommitAsync(CaTerm term, CAConfiguration? change, CARoot? newRoot)
    {
        if (term.Ended.IsCancellationRequested) return RpcErrors.NoLeader;
        CAConfiguration configuration = change ?? context.State.CaConfiguration(watches: null) ?? context.Options.Initial;
        if (await RequireLevelAsync(configuration, raises: true) is { } rejection) return rejection;
        if (newRoot is null)
        {
            return change is null ? null
                : (await term.ApplyAsync(new CARequest { Op = CARequest.SetConfig, Configuration = change })).Error;
        }

        var roots = context.State.CaRoots(watches: null);
        GoTime now = GoTime.From(context.Now.UtcDateTime);
        IEnumerable<CARoot> others = roots.Value.Where(root => root.Id != newRoot.Id)
            .Select(root => root.Active ? root with { Active = false, RotatedOutAt = now } : root);
        var request = new CARequest { Op = CARequest.SetRoots, Index = roots.Index, Roots = [.. others, newRoot] };
        if (change is not null || !context.IsPrimary)
        {
            CAConfiguration next = configuration with { ModifyIndex = context.State.CaConfiguration(watches: null)?.ModifyIndex ?? 0 };
            if (!context.IsPrimary) next = next with { ClusterId = newRoot.ExternalTrustDomain };
            request = request with { Op = CARequest.SetRootsAndConfig, Configuration = next };
        }

        RpcResult<object?> replaced = await term.ApplyAsync(request);
        return replaced.Error ?? (replaced.Value is false ? "could not atomically update roots and config" : null);
    }
}
