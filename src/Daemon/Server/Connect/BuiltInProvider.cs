using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// Consul's built-in CA provider. Its keys are in the replicated state, under an ID derived from the configured private key and root
/// certificate. Changing other settings keeps the same keys; changing the key creates a new provider.
/// </summary>
/// <remarks>
/// The ID omits the key type, because Consul 1.10 and older versions of Consul.Fast must find the keys when they become the leader. A root
/// with a new key is therefore generated under a staging ID, and moved once it is active. Later Consul versions store their keys under
/// that staging ID, so the keys in their snapshots are moved too.
/// </remarks>
internal sealed class BuiltInProvider : ICaProvider
{
    private const string NotInitialized = "provider not initialized";

    private readonly ConnectContext _context;
    private readonly CaTerm _term;
    private volatile Signer? _signer;

    /// <summary>The key of the last CSR. It is not stored until its certificate arrives, so the current key keeps working.</summary>
    private string _pendingKey = "";

    public BuiltInProvider(ConnectContext context, CaTerm term, ProviderSettings settings, string clusterId, bool isStaged = false)
    {
        _context = context;
        _term = term;
        ClusterId = clusterId;
        Settings = settings;
        string keyType = isStaged ? string.Create(CultureInfo.InvariantCulture, $"{settings.KeyType},{settings.KeyBits},") : "";
        string seed = $"{settings.PrivateKey},{settings.RootCertificate},{keyType}{(context.IsPrimary ? "true" : "false")}";
        Id = CertificateText.Hex(SHA256.HashData(Encoding.UTF8.GetBytes(seed)));
    }

    public string Id { get; }

    public ProviderSettings Settings { get; }

    public string ClusterId { get; }

    public bool SignsWithRoot => _context.IsPrimary;

    public CaHealth Health => default;

    /// <summary>
    /// This datacenter's signing certificate in PEM: the root, or an intermediate signed by the primary. Empty until one exists.
    /// </summary>
    public string SigningCertificate => _context.IsPrimary ? Stored?.RootCert ?? "" : Stored?.IntermediateCert ?? "";

    private CAConsulProviderState? Stored => _context.State.CaProviderState(Id);

    /// <summary>Returns a provider with the same settings that stores its keys under the staging ID.</summary>
    public BuiltInProvider CreateStaged() => new(_context, _term, Settings, ClusterId, isStaged: true);

    /// <summary>Creates the provider state entry that holds the keys.</summary>
    public async ValueTask<string?> PrepareAsync()
    {
        if (Stored is not null) return null;
        // Older servers used the unhashed key and certificate as the ID, which exposed the key.
        string oldId = $"{Settings.PrivateKey},{Settings.RootCertificate}";
        CAConsulProviderState? old = _context.State.CaProviderState(oldId);
        return await StoreAsync((old ?? new CAConsulProviderState()) with { Id = Id }) ?? (old is null ? null : await DeleteAsync(oldId));
    }

    /// <summary>Stores an empty provider state, so that the next root gets a new key.</summary>
    public ValueTask<string?> ResetAsync() => StoreAsync(new CAConsulProviderState { Id = Id });

    public bool HasRoot(CARoot root) =>
        Stored is { } stored && PemText.Normalize(stored.RootCert).TrimEnd() == PemText.Normalize(root.RootCert).TrimEnd();

    /// <summary>Replaces this provider's keys and certificates with those of another provider.</summary>
    public async ValueTask<string?> CopyFromAsync(BuiltInProvider source) =>
        source.Stored is { } stored ? await StoreAsync(stored with { Id = Id }) : NotInitialized;

    public async ValueTask<RpcResult<string>> EnsureRootAsync(bool mayGenerate)
    {
        if (Stored is not { } stored) return RpcResult<string>.Fail(NotInitialized);
        if (stored.RootCert.Length > 0) return stored.RootCert;
        if (!mayGenerate && Settings.RootCertificate.Length == 0)
            return RpcResult<string>.Fail("its key is missing; set ForceWithoutCrossSigning to generate a new root");
        try
        {
            string key = Settings.PrivateKey.Length > 0 ? PemText.Normalize(Settings.PrivateKey) : NewKey();
            string root = PemText.Normalize(Settings.RootCertificate);
            if (root.Length == 0)
            {
                RpcResult<ulong> serial = await NextSerialAsync();
                if (serial.Error is { } uncounted) return RpcResult<string>.Fail(uncounted);
                root = GenerateRoot(key, serial.Value);
            }
            else if (!root.EndsWith('\n'))
            {
                root += "\n";
            }

            // Check that the key matches the certificate; otherwise no signed certificate could be verified.
            _ = MeshCa.Read(root, key);
            return await StoreAsync(stored with { PrivateKey = key, RootCert = root }) is { } error ? RpcResult<string>.Fail(error) : root;
        }
        catch (CertificateException ex)
        {
            return RpcResult<string>.Fail(ex.Message);
        }
    }

    public ValueTask<RpcResult<string>> SignAsync(SigningRequest request, SpiffeId id) => WithSignerAsync(
        (ca, serial) => ca.SignLeaf(request, id, serial, Settings.LeafLifetime, _context.Now));

    /// <summary>The certificate never leaves the leader, so it uses up no serial number.</summary>
    public ValueTask<RpcResult<string>> SignTrialAsync(SigningRequest request, SpiffeId id) => new(
        Stored is { PrivateKey.Length: > 0 } stored
            ? CreateSigner(stored).SignLeaf(request, id, serial: 1, Settings.LeafLifetime, _context.Now)
            : RpcResult<string>.Fail(NotInitialized));

    public ValueTask<RpcResult<string>> SignIntermediateAsync(SigningRequest request, bool isForSecondary) => WithSignerAsync(
        (ca, serial) => ca.SignIntermediate(request, serial, Settings.IntermediateLifetime, _context.Now));

    public ValueTask<RpcResult<string>> CrossSignAsync(string activeRoot, string newRoot) => WithSignerAsync((ca, serial) =>
    {
        using X509Certificate2 root = CertificateText.Read(newRoot);
        return ca.CrossSign(root, serial, _context.Now);
    });

    public ValueTask<RpcResult<bool>> SelectIntermediateAsync(string certificate) =>
        new(SigningCertificate is { Length: > 0 } own && RootRecord.SigningKeyId(own) == RootRecord.SigningKeyId(certificate));

    public ValueTask<RpcResult<string>> CreateIntermediateCsrAsync()
    {
        using var key = SigningKey.Create(Settings.KeyType, Settings.KeyBits);
        _pendingKey = key.Export();
        string name = CommonNames.ForCa(CaProviders.BuiltIn, CommonNames.NewUnique(), ClusterId, isPrimary: false);
        return new(SigningRequest.CreateForCa(name, new SpiffeSigning(ClusterId), key));
    }

    /// <summary>Replaces the stored key, so the intermediate signs immediately. The state has no field for a second key.</summary>
    public async ValueTask<string?> ImportIntermediateAsync(string certificate, string root)
    {
        // Throws unless the certificate is for the key.
        _ = MeshCa.Read(certificate, _pendingKey);
        return Stored is { } stored
            ? await StoreAsync(stored with { PrivateKey = _pendingKey, IntermediateCert = certificate, RootCert = root }) : NotInitialized;
    }

    /// <summary>The import has already done this.</summary>
    public ValueTask<string?> ActivateIntermediateAsync() => default;

    /// <summary>The import has already overwritten the key.</summary>
    public ValueTask<string?> DeleteIntermediateAsync(string certificate) => default;

    /// <summary>Deletes the provider state, including its keys.</summary>
    public ValueTask<string?> RetireAsync(ICaProvider successor, bool isForced) =>
        successor is BuiltInProvider next && next.Id == Id ? default : DeleteAsync(Id);

    /// <summary>The provider holds no resources.</summary>
    public void Dispose()
    {
    }

    private async ValueTask<string?> DeleteAsync(string id) => (await _term.ApplyAsync(
        new CARequest { Op = CARequest.DeleteProviderState, ProviderState = new CAConsulProviderState { Id = id } })).Error;

    private string NewKey()
    {
        using var key = SigningKey.Create(Settings.KeyType, Settings.KeyBits);
        return key.Export();
    }

    private string GenerateRoot(string key, ulong serial)
    {
        string name = CommonNames.ForCa(CaProviders.BuiltIn, CommonNames.NewUnique(), ClusterId, isPrimary: true);
        try
        {
            return MeshCa.CreateRoot(key, name, new SpiffeSigning(ClusterId), serial, _context.Now, Settings.RootLifetime);
        }
        catch (CertificateException ex)
        {
            throw new CertificateException("error generating CA: " + ex.Message);
        }
    }

    private async ValueTask<string?> StoreAsync(CAConsulProviderState state) =>
        (await _term.ApplyAsync(new CARequest { Op = CARequest.SetProviderState, ProviderState = state })).Error;

    private async ValueTask<RpcResult<ulong>> NextSerialAsync()
    {
        RpcResult<object?> counted = await _context.ApplyAsync(new CARequest { Op = CARequest.IncrementSerial });
        return counted.Error is { } error
            ? RpcResult<ulong>.Fail("error computing next serial number: " + error) : (ulong)counted.Value!;
    }

    private async ValueTask<RpcResult<string>> WithSignerAsync(Func<MeshCa, ulong, string> sign)
    {
        if (Stored is not { PrivateKey.Length: > 0 } stored) return RpcResult<string>.Fail(NotInitialized);
        try
        {
            MeshCa ca = CreateSigner(stored);
            RpcResult<ulong> serial = await NextSerialAsync();
            return serial.Error is { } error ? RpcResult<string>.Fail(error) : sign(ca, serial.Value);
        }
        catch (CertificateException ex)
        {
            return RpcResult<string>.Fail(ex.Message);
        }
    }

    /// <summary>Returns the signer, which is cached because parsing the key takes longer than signing with it.</summary>
    private MeshCa CreateSigner(CAConsulProviderState stored)
    {
        if (_signer is { } known && ReferenceEquals(known.Stored, stored)) return known.Ca;
        var signer = new Signer(
            stored, MeshCa.Read(_context.IsPrimary ? stored.RootCert : stored.IntermediateCert, stored.PrivateKey));
        _signer = signer;
        return signer.Ca;
    }

    private sealed record Signer(CAConsulProviderState Stored, MeshCa Ca);
}
