using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Creates the initial management token. Bootstrap works only once, unless an operator writes the reset file on the leader. Thread safe.
/// </summary>
/// <param name="reset">The reset file that allows another bootstrap.</param>
internal sealed class AclBootstrapService(AclContext acl, BootstrapReset reset, ILogger logger)
{
    public void AddTo(MethodTable table) => table
        .Serve(AclTokenMethods.Bootstrap, BootstrapAsync)
        .Serve(LegacyAclMethods.Bootstrap, BootstrapLegacyAsync);

    private async ValueTask<RpcResult<AclToken>> BootstrapAsync(TokenBootstrapRequest request)
    {
        if (!acl.Routing.IsPrimary) return RpcResult<AclToken>.Fail(AccessErrors.Disabled);
        if (CheckSecret(request.BootstrapSecret) is { } problem) return RpcResult<AclToken>.Fail(problem);
        ulong last = acl.State.AclBootstrapIndex;
        ulong specified = 0;
        if (last > 0)
        {
            specified = await reset.ReadAsync();
            if (specified == 0) return RpcResult<AclToken>.Fail($"{AclTokenMethods.BootstrapDone} (reset index: {last})");
            if (specified != last)
                return RpcResult<AclToken>.Fail($"Invalid bootstrap reset index (specified {specified}, reset index: {last})");
        }

        // Remove the file regardless of the outcome: after a snapshot restore, it would allow an unintended bootstrap.
        await reset.RemoveAsync();
        string accessor = acl.NewTokenId();
        string secret = request.BootstrapSecret.Length > 0 ? request.BootstrapSecret : acl.NewTokenId();
        AclToken token = ManagementToken(accessor, secret, "Bootstrap Token (Global Management)", acl.Now);
        if (await acl.ApplyAsync(new AclBootstrapRequest(token, specified)) is { } error)
            return RpcResult<AclToken>.Fail(error);
        AclLog.Bootstrapped(logger);
        return acl.State.AclTokenByAccessor(token.AccessorId, null).Value ?? token;
    }

    /// <summary>Creates a management token. Its legacy type makes it visible to the legacy endpoints.</summary>
    public static AclToken ManagementToken(string accessor, string secret, string description, GoTime now)
    {
        var token = new AclToken
        {
            AccessorId = accessor,
            SecretId = secret,
            Description = description,
            Policies = [new AclLink(AclPolicy.GlobalManagementId)],
            CreateTime = now,
            Type = AclToken.Management,
        };
        return token with { Hash = AclHash.Compute(token) };
    }

    private string? CheckSecret(string secret)
    {
        if (secret.Length == 0) return null;
        if (UuidText.CheckStrict(secret) is not null) return "Invalid Token: SecretID is not a valid UUID";
        if (AclNames.IsReserved(secret))
            return $"Invalid Token: UUIDs with the prefix \"{AclNames.ReservedPrefix}\" are reserved";
        return AclContext.IsTokenId(acl.State, secret) ? "Invalid Token: SecretID is already in use" : null;
    }

    private async ValueTask<RpcResult<LegacyAcl>> BootstrapLegacyAsync(DcSpecificRequest request)
    {
        if (!acl.Routing.IsPrimary) return RpcResult<LegacyAcl>.Fail(AccessErrors.Disabled);
        if (acl.State.AclBootstrapIndex > 0) return RpcResult<LegacyAcl>.Fail(AclTokenMethods.BootstrapDone);
        var command = new LegacyAclRequest
        {
            Datacenter = acl.Routing.Primary,
            Op = LegacyAclRequest.BootstrapNow,
            Acl = new LegacyAcl { Id = acl.NewTokenId(), Name = "Bootstrap Token", Type = AclToken.Management },
        };
        ProposalResult result = await acl.Commands.ProposeAsync(command);
        if (ProposalError.Describe(result) is { } error) return RpcResult<LegacyAcl>.Fail(error);
        AclLog.Bootstrapped(logger);
        return result.Value as LegacyAcl ?? new LegacyAcl();
    }
}
