using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>
/// The PKI mount with this datacenter's intermediates, which Vault calls issuers. <see cref="SignAsync"/> is thread safe. All members throw
/// <see cref="VaultException"/>.
/// </summary>
internal sealed class VaultIntermediateMount(
    VaultSession session, VaultSettings settings, string clusterId, bool isPrimary, TimeProvider time)
{
    private const string DefaultSignPath = "sign/leaf-cert";

    private readonly VaultPki _pki = new(session, settings.Intermediate);
    private readonly VaultMount _mount = settings.Intermediate;

    /// <summary>A key without a certificate. Retries use it again, so that they do not fill the mount with keys.</summary>
    private (string Csr, string KeyId)? _pending;
    private string _selectedIssuer = "";
    private bool _isTuned;
    private bool _maySelectIssuer;
    private volatile string _signPath = DefaultSignPath;

    private string SelectedSignPath => _maySelectIssuer ? $"issuer/{_selectedIssuer}/{DefaultSignPath}" : DefaultSignPath;

    /// <summary>Creates the mount and the role if necessary, and checks that the token may sign.</summary>
    public async Task PrepareAsync()
    {
        if (await _pki.ReadCertificateAsync() is null)
        {
            _pending = null;
            await _pki.MountAsync("intermediate", settings.Common.IntermediateLifetime);
        }
        else if (!_isTuned)
        {
            await _pki.TuneAsync(settings.Common.IntermediateLifetime);
        }

        VaultRequest role = VaultRequest.Put(
            _mount, "roles/leaf-cert", new("allow_any_name", true), new("allowed_uri_sans", "spiffe://*"), new("key_type", "any"),
            new("max_ttl", GoDuration.Format(settings.Common.LeafLifetime)), new("no_store", true), new("require_cn", false));
        await session.SendAsync(role with { Capabilities = "\"create\", \"update\"" });
        VaultRequest tidy = VaultRequest.Put(_mount, "config/auto-tidy", new("enabled", true), new("tidy_expired_issuers", true));
        if (!_isTuned) await session.SendOptionalAsync(tidy);
        _isTuned = true;
        _maySelectIssuer = await FindDenialAsync($"issuer/default/{DefaultSignPath}") is null;
        if (!_maySelectIssuer && await FindDenialAsync(DefaultSignPath) is { } denial) throw denial;
    }

    /// <inheritdoc cref="ICaProvider.SelectIntermediateAsync"/>
    public async Task<bool> SelectAsync(string certificate)
    {
        if (await FindIssuerAsync(certificate) is not { } issuer) return false;
        _selectedIssuer = issuer;
        return true;
    }

    /// <inheritdoc cref="ICaProvider.CreateIntermediateCsrAsync"/>
    public async Task<string> CreateCsrAsync()
    {
        // The activation must not be the first request to find that it is denied, because the intermediate is published by then.
        if (await ReadDefaultAsync() is { Length: > 0 } current) await SetDefaultAsync(current);
        if (_pending is { } pending) return pending.Csr;
        VaultResponse response = await _pki.GenerateAsync("intermediate", settings.Common, clusterId, isPrimary);
        _pending = (response.Require("csr"), response.Require("key_id"));
        return _pending.Value.Csr;
    }

    /// <inheritdoc cref="ICaProvider.ImportIntermediateAsync"/>
    public async Task ImportAsync(string certificate, string root)
    {
        // Vault signs no certificate that would outlive its issuer.
        if (CertificateText.ReadValidity(certificate).End is var end && end < time.GetUtcNow() + settings.Common.LeafLifetime)
        {
            throw new VaultException($"the new intermediate would expire at {end:u}, sooner than LeafCertTTL allows; check the root's "
                + "expiry and the maximum TTL of its mount");
        }

        string keyId = _pending!.Value.KeyId;
        VaultResponse response = await session.SendAsync(
            VaultRequest.Put(_mount, "intermediate/set-signed", [new("certificate", certificate + root)]));
        _pending = null;
        _selectedIssuer = response.Data["mapping"].Items.FirstOrDefault(issuer => issuer.Text == keyId)?.Name
            ?? throw new VaultException($"{_mount.Path} does not have the key of the new intermediate");
    }

    /// <summary>Also makes the issuer the default, because the minimal policy and Consul's servers can use no other.</summary>
    public async Task ActivateAsync()
    {
        _signPath = SelectedSignPath;
        if (await ReadDefaultAsync() != _selectedIssuer) await SetDefaultAsync(_selectedIssuer);
    }

    /// <inheritdoc cref="ICaProvider.DeleteIntermediateAsync"/>
    public async Task DeleteAsync(string certificate)
    {
        if (await FindIssuerAsync(certificate) is not { } issuer || issuer == _selectedIssuer) return;
        string keyId = (await session.SendAsync(VaultRequest.Get(_mount, $"issuer/{issuer}"))).Require("key_id");
        await session.SendAsync(VaultRequest.Delete(_mount, $"issuer/{issuer}"));
        await session.SendAsync(VaultRequest.Delete(_mount, $"key/{keyId}"));
    }

    public Task UnmountAsync() => _pki.UnmountAsync();

    /// <summary>Does not wait for a quota, because agents retry with jitter.</summary>
    public Task<string> SignAsync(SigningRequest request) => SendCsrAsync(request, _signPath, waitsForQuota: false);

    /// <summary>With the minimal policy, the selected issuer must be the default for the duration of the request.</summary>
    public async Task<string> SignTrialAsync(SigningRequest request)
    {
        string current = _maySelectIssuer ? _selectedIssuer : await ReadDefaultAsync();
        if (current != _selectedIssuer) await SetDefaultAsync(_selectedIssuer);
        try
        {
            return await SendCsrAsync(request, SelectedSignPath, waitsForQuota: true);
        }
        finally
        {
            if (current != _selectedIssuer && current.Length > 0) await SetDefaultAsync(current);
        }
    }

    private async Task<string> SendCsrAsync(SigningRequest request, string path, bool waitsForQuota)
    {
        // Vault would also certify the common name as a DNS name, with which Consul's sidecars do not identify a peer's service.
        VaultRequest signing = VaultRequest.Put(
            _mount, path, new("csr", request.ToPem()), new("ttl", GoDuration.Format(settings.Common.LeafLifetime)),
            new("exclude_cn_from_sans", true));
        return (await session.SendAsync(signing with { WaitsForQuota = waitsForQuota })).Require("certificate");
    }

    /// <summary>Sends a signing request without a CSR, which always fails. Returns the error if the policy denies it.</summary>
    private async Task<VaultException?> FindDenialAsync(string path)
    {
        try
        {
            await session.SendAsync(VaultRequest.Put(_mount, path));
            return null;
        }
        catch (VaultException ex) when (ex.Status is 400 or 403 or 500)
        {
            // The status is 500 while the mount has no issuer.
            return ex.IsDenied ? ex : null;
        }
    }

    private async Task<string> ReadDefaultAsync() =>
        (await session.SendAsync(VaultRequest.Get(_mount, "config/issuers"))).Data["default"].Text;

    private Task<VaultResponse> SetDefaultAsync(string issuer) => session.SendAsync(
        VaultRequest.Put(_mount, "config/issuers", new("default", issuer), new("default_follows_latest_issuer", false)));

    /// <summary>Returns the ID of the issuer with the certificate and its key, or null. The requests need no permission.</summary>
    private async Task<string?> FindIssuerAsync(string certificate)
    {
        using X509Certificate2 parsed = CertificateText.Read(certificate);
        string serial = CertificateText.SerialNumber(parsed);
        foreach (DataNode issuer in await ListIssuersAsync())
        {
            // Older versions of Vault list neither the serial number nor the key.
            if (issuer["serial_number"].Text is { Length: > 0 } listed && (listed != serial || issuer["key_id"].Text.Length == 0)) continue;
            VaultResponse response = await session.SendAsync(VaultRequest.Get(_mount, $"issuer/{issuer.Name}/json"));
            if (CertificateText.First(response.Require("certificate")) == CertificateText.Write(parsed)) return issuer.Name;
        }

        return null;
    }

    private async Task<IReadOnlyList<DataNode>> ListIssuersAsync()
    {
        try
        {
            return (await session.SendAsync(VaultRequest.Get(_mount, "issuers") with { IsList = true })).Data["key_info"].Items;
        }
        catch (VaultException ex) when (ex.IsNotFound)
        {
            return [];
        }
    }
}
