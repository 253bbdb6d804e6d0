using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// Consul's built-in CA provider. Its keys are in the replicated state, under an ID derived from the configured private key and root
/// certificate. Changing other settings keeps the same keys; changing the key creates a new provider. Thread safe.
/// </summary>
/// <remarks>
/// The ID omits the key type, because Consul 1.10 and older versions of Consul.Fast must find the keys when they become the leader. A root
/// with a new key type is therefore generated under a staging ID, and moved once it is active. Later Consul versions store their keys under
/// that staging ID, so the keys in their snapshots are moved too.
/// </remarks>
internal sealed class BuiltInProvider
{
    private const string NotInitialized = "provider not initialized";

    private readonly ConnectContext _context;
    private readonly string _clusterId;
    private volatile Signer? _signer;

    private BuiltInProvider(ConnectContext context, ProviderSettings settings, string clusterId, bool isStaged = false)
    {
        _context = context;
        _clusterId = clusterId;
        Settings = settings;
        string keyType = isStaged ? string.Create(CultureInfo.InvariantCulture, $"{settings.KeyType},{settings.KeyBits},") : "";
        string seed = $"{settings.PrivateKey},{settings.RootCertificate},{keyType}{(context.IsPrimary ? "true" : "false")}";
        Id = CertificateText.Hex(SHA256.HashData(Encoding.UTF8.GetBytes(seed)));
    }

    public string Id { get; }

    public ProviderSettings Settings { get; }

    /// <summary>
    /// This datacenter's signing certificate in PEM: the root, or an intermediate signed by the primary. Empty until one exists.
    /// </summary>
    public string SigningCertificate => _context.IsPrimary ? Stored?.RootCert ?? "" : Stored?.IntermediateCert ?? "";

    /// <summary>A provider with the same settings that stores its keys under the staging ID.</summary>
    public BuiltInProvider Staged => new(_context, Settings, _clusterId, isStaged: true);

    private CAConsulProviderState? Stored => _context.State.CaProviderState(Id);

    /// <summary>Returns an error message if the provider is not supported, otherwise null.</summary>
    public static string? ValidateName(string provider) => provider switch
    {
        ProviderSettings.BuiltInName => null,
        "vault" or "aws-pca" => $"the CA provider \"{provider}\" is not available yet, only \"{ProviderSettings.BuiltInName}\" is",
        _ => $"unknown CA provider \"{provider}\"",
    };

    /// <summary>Validates the settings and creates the provider state entry that holds the keys.</summary>
    public static async ValueTask<RpcResult<BuiltInProvider>> ConfigureAsync(ConnectContext context, FreeMap? config, string clusterId)
    {
        RpcResult<ProviderSettings> settings = ProviderSettings.Read(config);
        if (settings.Error is { } problem) return RpcResult<BuiltInProvider>.Fail(problem);
        var provider = new BuiltInProvider(context, settings.Value, clusterId);
        if (provider.Stored is not null) return provider;
        // Older servers used the unhashed key and certificate as the ID, which exposed the key.
        string oldId = $"{settings.Value.PrivateKey},{settings.Value.RootCertificate}";
        CAConsulProviderState? old = context.State.CaProviderState(oldId);
        string? error = await provider.StoreAsync((old ?? new CAConsulProviderState()) with { Id = provider.Id });
        if (error is null && old is not null) error = await DeleteAsync(context, oldId);
        return error is null ? provider : RpcResult<BuiltInProvider>.Fail(error);
    }

    /// <summary>Stores an empty provider state, so that the next root gets a new key.</summary>
    public ValueTask<string?> ResetAsync() => StoreAsync(new CAConsulProviderState { Id = Id });

    public bool HasRoot(CARoot root) => Stored is { } stored && stored.RootCert.TrimEnd() == root.RootCert.TrimEnd();

    /// <summary>Replaces this provider's keys and certificates with those of another provider.</summary>
    public async ValueTask<string?> CopyFromAsync(BuiltInProvider source) =>
        source.Stored is { } stored ? await StoreAsync(stored with { Id = Id }) : NotInitialized;

    /// <summary>Returns the root certificate in PEM, generating it and its key if necessary.</summary>
    public async ValueTask<RpcResult<string>> EnsureRootAsync()
    {
        if (Stored is not { } stored) return RpcResult<string>.Fail(NotInitialized);
        if (stored.RootCert.Length > 0) return stored.RootCert;
        try
        {
            string key = Settings.PrivateKey.Length > 0 ? Settings.PrivateKey : NewKey();
            string root = Settings.RootCertificate;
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

    /// <summary>Signs a leaf certificate for a service or an agent, and returns it in PEM.</summary>
    public ValueTask<RpcResult<string>> SignAsync(SigningRequest request, SpiffeId id) => WithSignerAsync(
        (ca, serial) => ca.SignLeaf(request, id, serial, Settings.LeafLifetime, _context.Now));

    /// <summary>Signs an intermediate certificate for a secondary datacenter's CA.</summary>
    public ValueTask<RpcResult<string>> SignIntermediateAsync(SigningRequest request)
    {
        var own = new SpiffeSigning(_clusterId);
        if (request.Names.Uris.Count > 1)
            return new(RpcResult<string>.Fail($"incoming CSR has unexpected number of URIs: {request.Names.Uris.Count}"));
        // The URI SAN is optional: some CAs cannot request one, and it is never verified on an intermediate.
        if (request.Names.Uris is [var uri])
        {
            if (!SpiffeId.TryParse(uri, out SpiffeId? id, out string? error)) return new(RpcResult<string>.Fail(error!));
            if (id is not SpiffeSigning requested || !requested.IsOfDomain(own.Host))
                return new(RpcResult<string>.Fail($"incoming CSR domain \"{id}\" is not valid for our domain \"{own}\""));
        }

        return WithSignerAsync((ca, serial) =>
            ca.SignIntermediate(request, serial, Settings.IntermediateLifetime, _context.Now));
    }

    /// <summary>Cross-signs a new root that replaces this provider's root.</summary>
    public ValueTask<RpcResult<string>> CrossSignAsync(string rootPem) => WithSignerAsync((ca, serial) =>
    {
        using X509Certificate2 root = CertificateText.Read(rootPem);
        return ca.CrossSign(root, serial, _context.Now);
    });

    /// <summary>
    /// Generates a private key and a CSR for an intermediate. The key is not stored until the certificate arrives, so the current key pair
    /// keeps working until then.
    /// </summary>
    public (string Key, string Request) CreateIntermediateCsr()
    {
        using var key = SigningKey.Create(Settings.KeyType, Settings.KeyBits);
        string name = CommonNames.ForCa(ProviderSettings.BuiltInName, CommonNames.NewUnique(), _clusterId, isPrimary: false);
        return (key.Export(), SigningRequest.CreateForCa(name, new SpiffeSigning(_clusterId), key));
    }

    /// <summary>Validates and stores an intermediate signed by the primary datacenter.</summary>
    public async ValueTask<string?> SetIntermediateAsync(string key, string certificatePem, string rootPem)
    {
        try
        {
            var id = new SpiffeSigning(_clusterId);
            if (IntermediateCheck.Validate(certificatePem, rootPem, id, _context.Now) is { } rejection) return rejection;
            _ = MeshCa.Read(certificatePem, key);
        }
        catch (CertificateException ex)
        {
            return ex.Message;
        }

        return Stored is { } stored
            ? await StoreAsync(stored with { PrivateKey = key, IntermediateCert = certificatePem, RootCert = rootPem }) : NotInitialized;
    }

    /// <summary>Deletes the provider state, including its keys.</summary>
    public ValueTask<string?> DeleteAsync() => DeleteAsync(_context, Id);

    private static async ValueTask<string?> DeleteAsync(ConnectContext context, string id) => (await context.ApplyAsync(
        new CARequest { Op = CARequest.DeleteProviderState, ProviderState = new CAConsulProviderState { Id = id } })).Error;

    private string NewKey()
    {
        using var key = SigningKey.Create(Settings.KeyType, Settings.KeyBits);
        return key.Export();
    }

    private string GenerateRoot(string key, ulong serial)
    {
        string name = CommonNames.ForCa(ProviderSettings.BuiltInName, CommonNames.NewUnique(), _clusterId, isPrimary: true);
        try
        {
            return MeshCa.CreateRoot(key, name, new SpiffeSigning(_clusterId), serial, _context.Now, Settings.RootLifetime);
        }
        catch (CertificateException ex)
        {
            throw new CertificateException("error generating CA: " + ex.Message);
        }
    }

    private async ValueTask<string?> StoreAsync(CAConsulProviderState state) =>
        (await _context.ApplyAsync(new CARequest { Op = CARequest.SetProviderState, ProviderState = state })).Error;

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
