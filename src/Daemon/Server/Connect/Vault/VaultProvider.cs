using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>
/// The CA provider whose keys are in two of Vault's PKI mounts: one for the root, and one for this datacenter's intermediate, which signs
/// the leaf certificates. Needs Vault 1.11 or later.
/// </summary>
internal sealed class VaultProvider : ICaProvider
{
    private readonly VaultSettings _settings;
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenRegistration _termEnd;
    private readonly VaultClient _client;
    private readonly VaultSession _session;
    private readonly VaultRootMount _root;
    private readonly VaultIntermediateMount _intermediate;
    private readonly VaultSigningGate _gate;

    /// <param name="termEnd">Disposes the provider.</param>
    public VaultProvider(ConnectContext context, VaultSettings settings, string clusterId, ILogger logger, CancellationToken termEnd)
    {
        TimeProvider time = context.Server.Time;
        _settings = settings;
        ClusterId = clusterId;
        _client = new VaultClient(settings.Address, context.Options.CreateVaultHandler(settings), time, _stop.Token);
        _session = new VaultSession(_client, settings, time, context.Server.Metrics, logger, _stop.Token);
        _root = new VaultRootMount(_session, settings, clusterId);
        _intermediate = new VaultIntermediateMount(_session, settings, clusterId, context.IsPrimary, time);
        _gate = new VaultSigningGate(time);
        _termEnd = termEnd.Register(Dispose);
    }

    public ProviderSettings Settings => _settings.Common;

    public string ClusterId { get; }

    public bool SignsWithRoot => false;

    public CaHealth Health
    {
        get
        {
            CaHealth token = _session.Health;
            return token with { Error = token.Error ?? _gate.Failure };
        }
    }

    public ValueTask<string?> PrepareAsync() => RunAsync(async () =>
    {
        await _session.OpenAsync();
        await _intermediate.PrepareAsync();
        _gate.Reset();
    });

    public ValueTask<RpcResult<string>> EnsureRootAsync(bool mayGenerate) => RunAsync(() => _root.EnsureRootAsync(mayGenerate));

    public ValueTask<RpcResult<bool>> SelectIntermediateAsync(string certificate) => RunAsync(() => _intermediate.SelectAsync(certificate));

    public ValueTask<RpcResult<string>> CreateIntermediateCsrAsync() => RunAsync(_intermediate.CreateCsrAsync);

    public ValueTask<string?> ImportIntermediateAsync(string certificate, string root) =>
        RunAsync(() => _intermediate.ImportAsync(certificate, root));

    public ValueTask<string?> ActivateIntermediateAsync() => RunAsync(_intermediate.ActivateAsync);

    public ValueTask<string?> DeleteIntermediateAsync(string certificate) =>
        RunAsync(() => _intermediate.DeleteAsync(certificate), isOptional: true);

    public ValueTask<RpcResult<string>> SignAsync(SigningRequest request, SpiffeId id)
    {
        // Vault copies the URI from the CSR, and another spelling of a service's identity would avoid the intentions that deny it.
        string expected = request.ReadIdentity()?.ToString() ?? "";
        return request.Names.Uris is [var uri] && uri == expected
            ? _gate.RunAsync(() => _intermediate.SignAsync(request))
            : new(RpcResult<string>.Fail($"the SPIFFE ID in the CSR must be written as {expected}"));
    }

    public ValueTask<RpcResult<string>> SignTrialAsync(SigningRequest request, SpiffeId id) =>
        RunAsync(() => _intermediate.SignTrialAsync(request));

    public ValueTask<RpcResult<string>> SignIntermediateAsync(SigningRequest request, bool isForSecondary) =>
        RunAsync(() => _root.SignIntermediateAsync(request, isForSecondary));

    public async ValueTask<RpcResult<string>> CrossSignAsync(string activeRoot, string newRoot)
    {
        RpcResult<string> signed = await RunAsync(() => _root.CrossSignAsync(activeRoot, newRoot));
        return signed.Error is { } error ? RpcResult<string>.Fail("error having Vault cross-sign cert: " + error) : signed;
    }

    /// <summary>Unmounts the intermediate mount. The root mount is never deleted.</summary>
    public ValueTask<string?> RetireAsync(ICaProvider successor, bool isForced)
    {
        VaultMount mount = _settings.Intermediate;
        bool isInUse = mount.MayEqual(_settings.Root)
            || (successor is VaultProvider { _settings: var next } && (mount.MayEqual(next.Intermediate) || mount.MayEqual(next.Root)));
        return isForced || isInUse ? default : RunAsync(_intermediate.UnmountAsync, isOptional: true);
    }

    /// <summary>Cancels all requests and the token's renewal without waiting. May be called more than once, and concurrently.</summary>
    public void Dispose()
    {
        _termEnd.Unregister();
        // The source has neither a timer nor a link, so it needs no disposal.
        _stop.Cancel();
        _client.Dispose();
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    private async ValueTask<string?> RunAsync(Func<Task> operation, bool isOptional = false)
    {
        return (await RunAsync(CompleteAsync, isOptional)).Error;

        async Task<bool> CompleteAsync()
        {
            await operation();
            return true;
        }
    }

    /// <param name="isOptional">Whether the minimal policy denies the operation, so that a denial is no reason for a new login.</param>
    private async ValueTask<RpcResult<T>> RunAsync<T>(Func<Task<T>> operation, bool isOptional = false)
    {
        try
        {
            return await operation();
        }
        catch (VaultException ex)
        {
            if (ex.IsDenied && !isOptional) _session.ReportDenial();
            return RpcResult<T>.Fail(ex.Message);
        }
        catch (CertificateException ex)
        {
            return RpcResult<T>.Fail("Vault returned an invalid certificate: " + ex.Message);
        }
    }
}
