using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net;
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

    /// <summary>One thread, so that verifying a flood of certificates takes at most one core and no thread from other requests.</summary>
    private readonly WorkQueue _verification = new("CA verification");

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

    /// <summary>Signs a leaf certificate. The caller must already have authorized the request.</summary>
    public async ValueTask<RpcResult<IssuedCert>> SignAsync(SigningRequest request, SpiffeId id)
    {
        if (await ca.ActiveAsync() is not { } active) return RpcResult<IssuedCert>.Fail(ca.DescribeUninitialized());
        string trustDomain = new SpiffeSigning(context.State.CaConfiguration(watches: null)?.ClusterId ?? "").Host;
        // Agents request their first certificate before they know the trust domain.
        if (id is SpiffeAgent agent) id = agent with { TrustDomain = trustDomain };
        else if (!id.IsOfDomain(trustDomain))
            return RpcResult<IssuedCert>.Fail($"SPIFFE ID in CSR from a different trust domain: {id.Host}, we are {trustDomain}");
        if (ReservedNames.Check(request.Names, id) is { } reserved) return RpcResult<IssuedCert>.Fail(reserved);
        ProviderSettings settings = active.Provider.Settings;
        if (!await _limit.TryEnterAsync(settings.SignaturesPerSecond, settings.SignaturesAtOnce))
            return RpcResult<IssuedCert>.Fail(ConnectCaMethods.RateLimited);
        try
        {
            RpcResult<IssuedCert> issued = await IssueAsync(active, request, id, mayRetry: true);
            if (issued.Error is not null) return issued;
            RpcResult<ulong> index = await RecordAsync(active.Provider);
            return index.Error is { } unrecorded ? RpcResult<IssuedCert>.Fail(unrecorded)
                : issued.Value with { CreateIndex = index.Value, ModifyIndex = index.Value };
        }
        finally
        {
            _limit.Leave();
        }
    }

    /// <summary>Returns the index of a write that was committed after the request arrived, so that it exceeds all earlier ones.</summary>
    private async ValueTask<RpcResult<ulong>> RecordAsync(ICaProvider provider)
    {
        // The built-in provider has just written the serial number.
        if (provider is BuiltInProvider && ca.Active?.Provider == provider) return context.State.LastIndex;
        var note = new CALeafRequest { Op = CALeafRequest.IncrementIndex, Datacenter = context.Server.Datacenter };
        RpcResult<object?> noted = await context.ApplyAsync(note);
        return noted.Error is { } error ? RpcResult<ulong>.Fail(error) : (ulong)noted.Value!;
    }

    /// <summary>Signs and verifies a certificate. A request that overlaps with a rotation, a renewal or a repair is retried once.</summary>
    private async ValueTask<RpcResult<IssuedCert>> IssueAsync(ActiveCa active, SigningRequest request, SpiffeId id, bool mayRetry)
    {
        RpcResult<string> signed = await active.Provider.SignAsync(request, id);
        RpcResult<IssuedCert> issued = signed.Error is { } unsigned ? RpcResult<IssuedCert>.Fail(unsigned)
            : await _verification.RunAsync(() => active.Complete(signed.Value, request, id, context.Now));
        if (issued.Error is not { } error || ConnectCaMethods.IsRateLimited(error)) return issued;
        if (ca.Active == active) ca.ReportSigningError(error);
        // A certificate that does not verify may come from an intermediate that is on trial, or about to become active.
        ActiveCa? next = !mayRetry ? null : signed.Error is null ? await ca.ActiveAsync(outdated: active) ?? ca.Active : ca.Active;
        return next is null || (next == active && signed.Error is not null) ? issued : await IssueAsync(next, request, id, mayRetry: false);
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
            if (Authorize(id, caller.Authorizer) is { } rejection) return RpcResult<IssuedCert>.Fail(rejection);
            RpcResult<IssuedCert> signed = await SignAsync(csr, id);
            // The loss of leadership can fail any step, and the next leader can sign the request.
            if (signed.Error is not null) return queries.Gate.IsLeader ? signed : RpcResult<IssuedCert>.Fail(RaftErrors.NotLeader);

            // The requester may have seen a revocation before the leader applied it. Recording the certificate has closed that gap.
            ResolvedToken current = await context.Server.Tokens.ResolveAsync(request.Token);
            return (current.Error ?? Authorize(id, current.Authorizer)) is { } revoked ? RpcResult<IssuedCert>.Fail(revoked) : signed;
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
        SpiffeMeshGateway when !authorizer.MayWrite(AccessResource.Mesh) => AccessErrors.PermissionDenied,
        SpiffeMeshGateway gateway when gateway.Datacenter != context.Server.Datacenter =>
            $"SPIFFE ID in CSR from a different datacenter: {gateway.Datacenter}, we are {context.Server.Datacenter}",
        SpiffeMeshGateway => null,
        _ => NotOfLeaf,
    };

    private async ValueTask<RpcResult<string>> SignIntermediateAsync(CASignRequest request)
    {
        if (!context.IsPrimary) return RpcResult<string>.Fail("not the primary datacenter");
        if (await ca.ActiveAsync() is not { } active) return RpcResult<string>.Fail(ca.DescribeUninitialized());
        try
        {
            SigningRequest csr = SigningRequest.Read(request.Csr);
            return IntermediateCheck.ValidateRequest(csr, new SpiffeSigning(active.Provider.ClusterId)) is { } rejection
                ? RpcResult<string>.Fail(rejection) : await active.Provider.SignIntermediateAsync(csr, isForSecondary: true);
        }
        catch (CertificateException ex)
        {
            return RpcResult<string>.Fail(ex.Message);
        }
    }
}
