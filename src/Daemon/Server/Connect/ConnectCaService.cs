using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>The <c>ConnectCA</c> RPC endpoint. Thread safe.</summary>
internal sealed class ConnectCaService(ConnectContext context, BlockingQuery queries, CertificateAuthority ca)
{
    private const string NotOfLeaf = "SPIFFE ID in CSR must be a service or agent ID";

    private readonly SigningLimit _limit = new(context.Server.Time);

    public void AddTo(MethodTable table) => table
        .Serve(ConnectCaMethods.Roots, RootsAsync)
        .Serve(ConnectCaMethods.ConfigurationGet, GetConfigurationAsync)
        .Serve(ConnectCaMethods.ConfigurationSet, SetConfigurationAsync)
        .Serve(ConnectCaMethods.Sign, SignAsync)
        .Serve(ConnectCaMethods.SignIntermediate, SignIntermediateAsync);

    /// <summary>Returns the roots with their private fields removed.</summary>
    public static QueryOutcome<IndexedCARoots> GetRoots(ClusterState state, WatchSet? watches)
    {
        QueryResult<IReadOnlyList<CARoot>> found = state.CaRoots(watches);
        CAConfiguration? configuration = state.CaConfiguration(watches);
        CARoot[] roots = [.. found.Value.Select(static root => root with { SigningCert = "", SigningKey = "", RotatedOutAt = default })];
        string active = roots.FirstOrDefault(static root => root.Active)?.Id ?? "";
        string domain = configuration is null ? "" : new SpiffeSigning(configuration.ClusterId).Host;
        return new(Math.Max(found.Index, configuration?.ModifyIndex ?? 0), new IndexedCARoots(active, domain, roots));
    }

    /// <summary>Signs a leaf certificate for a service or an agent. The caller must already have authorized the request.</summary>
    public async ValueTask<RpcResult<IssuedCert>> SignAsync(SigningRequest request, SpiffeId id)
    {
        if (await ca.ActiveAsync() is not { } active)
            return RpcResult<IssuedCert>.Fail("CA is uninitialized and unable to sign certificates yet: provider is nil");
        string trustDomain = new SpiffeSigning(context.State.CaConfiguration(watches: null)?.ClusterId ?? "").Host;
        // Agents request their first certificate before they know the trust domain.
        if (id is SpiffeAgent agent) id = agent with { TrustDomain = trustDomain };
        else if (!id.IsOfDomain(trustDomain))
            return RpcResult<IssuedCert>.Fail($"SPIFFE ID in CSR from a different trust domain: {id.Host}, we are {trustDomain}");
        ProviderSettings settings = active.Provider.Settings;
        if (!await _limit.TryEnterAsync(settings.SignaturesPerSecond, settings.SignaturesAtOnce))
            return RpcResult<IssuedCert>.Fail(ConnectCaMethods.RateLimited);
        try
        {
            RpcResult<string> signed = await active.Provider.SignAsync(request, id);
            if (signed.Error is { } unsigned) return RpcResult<IssuedCert>.Fail(unsigned);
            var note = new CALeafRequest { Op = CALeafRequest.IncrementIndex, Datacenter = context.Server.Datacenter };
            RpcResult<object?> noted = await context.ApplyAsync(note);
            return noted.Error is { } recordError
                ? RpcResult<IssuedCert>.Fail(recordError) : Describe(signed.Value, active.Root, id, (ulong)noted.Value!);
        }
        finally
        {
            _limit.Leave();
        }
    }

    private static IssuedCert Describe(string pem, CARoot root, SpiffeId id, ulong index)
    {
        using X509Certificate2 certificate = CertificateText.Read(pem);
        return new IssuedCert
        {
            SerialNumber = CertificateText.SerialNumber(certificate),
            CertPem = string.Concat([pem, .. root.IntermediateCerts ?? []]),
            Service = (id as SpiffeService)?.Service ?? "",
            ServiceUri = id is SpiffeService ? id.ToString() : "",
            Agent = (id as SpiffeAgent)?.Node ?? "",
            AgentUri = id is SpiffeAgent ? id.ToString() : "",
            ValidAfter = GoTime.From(certificate.NotBefore.ToUniversalTime()),
            ValidBefore = GoTime.From(certificate.NotAfter.ToUniversalTime()),
            CreateIndex = index,
            ModifyIndex = index,
        };
    }

    private ValueTask<RpcResult<IndexedCARoots>> RootsAsync(DcSpecificRequest request) =>
        queries.RunAsync(request, 0, static (ClusterState state, int _, WatchSet? watches) => GetRoots(state, watches));

    private ValueTask<RpcResult<CAConfiguration>> GetConfigurationAsync(DcSpecificRequest request) =>
        new(context.State.CaConfiguration(watches: null) is { } configuration
            ? RpcResult<CAConfiguration>.Ok(configuration) : RpcResult<CAConfiguration>.Fail("CA has not finished initializing"));

    private async ValueTask<RpcResult<bool>> SetConfigurationAsync(CARequest request) =>
        await ca.SetConfigurationAsync(request) is { } error ? RpcResult<bool>.Fail(error) : true;

    private async ValueTask<RpcResult<IssuedCert>> SignAsync(CASignRequest request, ResolvedToken caller)
    {
        try
        {
            SigningRequest csr = SigningRequest.Read(request.Csr);
            if (csr.ReadIdentity() is not { } id) return RpcResult<IssuedCert>.Fail(NotOfLeaf);
            return Authorize(id, caller.Authorizer) is { } rejection ? RpcResult<IssuedCert>.Fail(rejection) : await SignAsync(csr, id);
        }
        catch (CertificateException ex)
        {
            return RpcResult<IssuedCert>.Fail(ex.Message);
        }
    }

    private string? Authorize(SpiffeId id, Authorizer authorizer) => id switch
    {
        SpiffeService service when !authorizer.MayWrite(AccessResource.Service, service.Service) => AccessErrors.PermissionDenied,
        SpiffeService service when service.Datacenter != context.Server.Datacenter =>
            $"SPIFFE ID in CSR from a different datacenter: {service.Datacenter}, we are {context.Server.Datacenter}",
        // Envoy's rules match only the default namespace, so a certificate for another one would avoid the intentions that deny it.
        SpiffeService { Namespace: not SpiffeService.DefaultNamespace } service =>
            $"SPIFFE ID in CSR has the namespace {service.Namespace}, but only {SpiffeService.DefaultNamespace} is supported",
        SpiffeService => null,
        SpiffeAgent agent => authorizer.MayWrite(AccessResource.Node, agent.Node) ? null : AccessErrors.PermissionDenied,
        _ => NotOfLeaf,
    };

    private async ValueTask<RpcResult<string>> SignIntermediateAsync(CASignRequest request)
    {
        if (!context.IsPrimary) return RpcResult<string>.Fail("not the primary datacenter");
        if (await ca.ActiveAsync() is not { } active) return RpcResult<string>.Fail("internal error: CA provider is nil");
        try
        {
            return await active.Provider.SignIntermediateAsync(SigningRequest.Read(request.Csr));
        }
        catch (CertificateException ex)
        {
            return RpcResult<string>.Fail(ex.Message);
        }
    }
}
