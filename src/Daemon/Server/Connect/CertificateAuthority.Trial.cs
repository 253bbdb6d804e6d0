using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Connect.Vault;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>Trial certificates, which show whether a provider can sign. Their keys are discarded.</content>
internal sealed partial class CertificateAuthority
{
    private const string TrialService = "consul-ca-check";

    /// <summary>Every attempt leaves an issuer in Vault, so an intermediate is not replaced more often than this.</summary>
    private static readonly TimeSpan s_replacementInterval = TimeSpan.FromMinutes(10);

    /// <summary>Returns why services could not use the certificates of a provider under a root, or null.</summary>
    /// <param name="trusted">The root that services trust until they have received the new one; null if that does not matter.</param>
    private async ValueTask<string?> TryLeafAsync(ICaProvider provider, CARoot root, CARoot? trusted = null)
    {
        var id = new SpiffeService(new SpiffeSigning(provider.ClusterId).Host, context.Server.Datacenter, TrialService);
        using SigningKey key = SigningKey.Create();
        SigningRequest request = SigningRequest.Read(SigningRequest.Create(id, key));
        RpcResult<string> signed = await provider.SignTrialAsync(request, id);
        if (signed.Error is { } unsigned) return unsigned;

        RpcResult<IssuedCert> issued = new ActiveCa(provider, root).Complete(signed.Value, request, id, context.Now);
        return issued.Error ?? (trusted is null || IsAcceptedBy(trusted, issued.Value, root) ? null
            : $"services that trust only the current root would reject them; {ForceAdvice}");
    }

    /// <summary>An expired root has no services left to protect, and a new certificate for the same key needs no cross-signing.</summary>
    private bool IsAcceptedBy(CARoot trusted, IssuedCert leaf, CARoot next)
    {
        X509Certificate2[] roots = CertificateChains.Parse(trusted.RootCert, "the current root");
        using X509Certificate2 successor = CertificateText.Read(next.RootCert);
        return roots[0].NotAfter.ToUniversalTime() <= context.Now || CertificateChains.HaveSameKey(roots[0], successor)
            || CertificateChains.Build(CertificateChains.Parse(leaf.CertPem, "the certificate"), roots).Length > 0;
    }

    /// <summary>Replaces Vault's intermediate if two consecutive trials fail, as they do after it has been revoked there.</summary>
    private async ValueTask<string?> CheckSigningAsync(CaTerm term)
    {
        if (term.Active is not { Provider: VaultProvider } active) return null;
        bool hasFailedBefore = term.SigningError is not null;
        if ((term.SigningError = await TryLeafAsync(active.Provider, active.Root)) is not { } failure) return null;

        TimeProvider time = context.Server.Time;
        if (!hasFailedBefore || (term.LastReplacement is { } last && time.GetElapsedTime(last) < s_replacementInterval)) return failure;
        term.LastReplacement = time.GetTimestamp();
        if (await ReplaceIntermediateAsync(term, active, SignerChoice.Replacement) is { } error)
            return $"failed to replace an intermediate that cannot sign: {error}";
        ConnectLog.IntermediateReplaced(logger, failure);
        return null;
    }
}
