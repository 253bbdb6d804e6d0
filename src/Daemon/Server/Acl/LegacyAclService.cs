using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Serves the legacy ACL RPCs, in which a token has its rules embedded. Thread safe.</summary>
internal sealed class LegacyAclService(AclContext acl, ILogger logger)
{
    private readonly IMetricSeries _applied = acl.Series("acl.apply");

    public void AddTo(MethodTable table) => table
        .Serve(LegacyAclMethods.Apply, request => ApplyAsync(request).MeasuredAsync(_applied, Stopwatch.GetTimestamp()))
        .Serve(LegacyAclMethods.Get, GetAsync)
        .Serve(LegacyAclMethods.List, ListAsync);

    private async ValueTask<RpcResult<string>> ApplyAsync(LegacyAclRequest request)
    {
        if (request.Op == LegacyAclRequest.Set && request.Acl.Id.Length == 0)
            request = request with { Acl = request.Acl with { Id = acl.NewTokenId() } };
        if (Check(acl.State, request.Op, request.Acl) is { } problem) return RpcResult<string>.Fail(problem);
        ProposalResult result = await acl.Commands.ProposeAsync(request);
        return ProposalError.Describe(result) is { } error
            ? RpcResult<string>.Fail("raft apply failed: " + error) : result.Value as string ?? "";
    }

    /// <summary>Validates the change. Returns an error message, or null if it is valid.</summary>
    private string? Check(ClusterState state, string operation, LegacyAcl token)
    {
        if (token.Id.Length == 0) return "Missing ACL ID";
        if (operation == LegacyAclRequest.Delete)
            return token.Id == AclToken.AnonymousSecret ? AccessErrors.PermissionDenied + ": Cannot delete anonymous token" : null;
        if (operation != LegacyAclRequest.Set) return "Invalid ACL Operation";
        if (token.Type is not (AclToken.Client or AclToken.Management)) return "Invalid ACL Type";
        if (state.AclTokenBySecret(token.Id, null).Value is { IsCurrent: true })
            return "Cannot use legacy endpoint to modify a non-legacy token";
        if (AccessErrors.IsReserved(token.Id)) return AccessErrors.PermissionDenied + ": Cannot modify root ACL";
        bool isStored = state.AclTokenBySecret(token.Id, null).Value?.Rules == token.Rules;
        var review = RulesReview.Run(token.Rules, AccessRules.OldSyntax, isStored);
        if (review.Error is { } error) return "ACL rule compilation failed: " + error;
        foreach (string warning in review.Warnings) AclLog.TokenRulesIgnored(logger, GoText.Quote(token.Name), warning);
        return null;
    }

    /// <summary>Reads a token by secret. Needs no permission, because the caller already knows the secret.</summary>
    private ValueTask<RpcResult<LegacyAcl?>> GetAsync(LegacyAclGetRequest request) => acl.Queries.RunAsync(
        request,
        request.Acl,
        static (ClusterState state, string secret, WatchSet? watches) =>
        {
            QueryResult<AclToken?> found = state.AclTokenBySecret(secret, watches);
            return new QueryOutcome<LegacyAcl?>(found.Index, found.Value is { } token ? LegacyAcl.From(token) : null);
        });

    private ValueTask<RpcResult<IReadOnlyList<LegacyAcl>>> ListAsync(DcSpecificRequest request) =>
        acl.Queries.RunAsync(request, acl, static (ClusterState state, AclContext acl, WatchSet? watches) =>
        {
            GoTime now = acl.Now;
            QueryResult<IReadOnlyList<AclToken>> found = state.AclTokens(watches);
            IReadOnlyList<LegacyAcl> shown =
                [.. found.Value.Where(token => !token.Local && !token.HasExpired(now)).Select(LegacyAcl.From).OfType<LegacyAcl>()];
            return new QueryOutcome<IReadOnlyList<LegacyAcl>>(found.Index, Unset.IfEmpty(shown));
        });
}
