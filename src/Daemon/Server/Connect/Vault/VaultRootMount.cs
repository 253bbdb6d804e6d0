using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>The PKI mount with the root, which only the primary datacenter uses. All members throw <see cref="VaultException"/>.</summary>
internal sealed class VaultRootMount(VaultSession session, VaultSettings settings, string clusterId)
{
    private static readonly TimeSpan s_defaultLifetime = TimeSpan.FromHours(87600);

    private readonly VaultPki _pki = new(session, settings.Root);

    /// <inheritdoc cref="ICaProvider.EnsureRootAsync"/>
    public async Task<string> EnsureRootAsync(bool mayGenerate)
    {
        string? root = await _pki.ReadCertificateAsync();
        if (string.IsNullOrEmpty(root))
        {
            if (!mayGenerate)
            {
                throw new VaultException($"Vault has no root at {settings.Root.Path}; restore it, or write the CA configuration with "
                    + "ForceWithoutCrossSigning to generate a new root");
            }

            TimeSpan lifetime = settings.Common.RootLifetime > TimeSpan.Zero ? settings.Common.RootLifetime : s_defaultLifetime;
            if (root is null) await _pki.MountAsync("root", lifetime);
            VaultResponse generated = await _pki.GenerateAsync(
                "root", settings.Common, clusterId, isPrimary: true, [new("ttl", GoDuration.Format(lifetime))]);
            root = generated.Require("certificate").Trim();
        }

        // If the mount is an intermediate of another CA, proxies need its issuers too.
        string chain = (await session.SendAsync(VaultRequest.Get(settings.Root, "ca_chain"))).Text.Trim();
        return (chain.StartsWith(root, StringComparison.Ordinal) ? chain : root) + "\n";
    }

    /// <inheritdoc cref="ICaProvider.SignIntermediateAsync"/>
    public async Task<string> SignIntermediateAsync(SigningRequest request, bool isForSecondary)
    {
        List<KeyValuePair<string, object?>> fields =
        [
            new("csr", request.ToPem()), new("use_csr_values", true), new("format", "pem_bundle"),
            new("ttl", GoDuration.Format(settings.Common.IntermediateLifetime)),
        ];
        if (isForSecondary) fields.Add(new("max_path_length", 0L));
        VaultResponse response = await session.SendAsync(VaultRequest.Put(settings.Root, "root/sign-intermediate", [.. fields]));
        return CertificateText.First(response.Require("certificate"));
    }

    /// <inheritdoc cref="ICaProvider.CrossSignAsync"/>
    public async Task<string> CrossSignAsync(string activeRoot, string newRoot)
    {
        VaultRequest request = VaultRequest.Put(
            settings.Root, "root/sign-self-issued", [new("certificate", CertificateText.First(newRoot))]);
        VaultResponse response = await session.SendAsync(request with { Capabilities = "\"update\", \"sudo\"" });
        if (CertificateText.First(response.Require("issuing_ca")) != CertificateText.First(activeRoot))
        {
            throw new VaultException($"the default issuer of {settings.Root.Path} is not the active root; make it the default again and "
                + "use another mount for the new root, or set ForceWithoutCrossSigning");
        }

        return CertificateText.First(response.Require("certificate"));
    }
}
