using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Applies commands of the legacy ACL system, in which tokens embed their rules. Leaders write these commands for the legacy endpoints, and
/// while any server in the cluster has ACLs disabled.
/// </summary>
internal static class LegacyAclCommands
{
    /// <summary>A legacy-format token in an old snapshot.</summary>
    public static readonly SnapshotRecord<LegacyAcl> Record = new(
        CommandType.AclLegacy, "legacy tokens", LegacyAclCodec.Write, LegacyAclCodec.Read,
        static (edit, acl) => AclTokenWriter.Insert(edit, ToToken(acl)));

    public static readonly RaftCommand<LegacyAclRequest> Command = new(
        CommandType.AclLegacy, LegacyAclRequestCodec.Write, LegacyAclRequestCodec.Read, Apply)
    {
        Metrics = ApplyMetric.PerOperation(
            "fsm.acl", LegacyAclRequest.BootstrapInit, LegacyAclRequest.BootstrapNow, LegacyAclRequest.Set, LegacyAclRequest.ForceSet,
            LegacyAclRequest.Delete),
    };

    private static object? Apply(StateEdit edit, ulong index, LegacyAclRequest request)
    {
        edit.Operation = request.Op;
        StateEdit.Savepoint before = edit.Save();
        object? result = Apply(edit, index, request.Op, request.Acl);
        if (result is ApplyError) edit.Rollback(before);
        else if (request.Op == LegacyAclRequest.BootstrapNow) result = FirstToken(edit, request.Acl.Id);
        return result;
    }

    private static object? Apply(StateEdit edit, ulong index, string op, LegacyAcl acl) => op switch
    {
        LegacyAclRequest.BootstrapInit => ApplyResults.From(AclCommands.BootstrapIndex(edit) is null),
        LegacyAclRequest.BootstrapNow => Verdict(AclCommands.Bootstrap(edit, index, resetIndex: 0, ToToken(acl), isLegacy: true)),
        LegacyAclRequest.Set or LegacyAclRequest.ForceSet =>
            Verdict(AclTokenWriter.Set(edit, index, ToToken(acl), AclCommands.Plain, isLegacy: true)) ?? (object)acl.Id,
        LegacyAclRequest.Delete => Verdict(AclTokenWriter.DeleteBySecret(edit, index, acl.Id)),
        _ => new ApplyError($"Invalid ACL operation '{op}'"),
    };

    private static ApplyError? Verdict(string? error) => error is null ? null : new ApplyError(error);

    private static AclToken ToToken(LegacyAcl acl)
    {
        var token = new AclToken
        {
            SecretId = acl.Id,
            Description = acl.Name,
            Type = acl.Type,
            Rules = acl.Rules,
            CreateIndex = acl.CreateIndex,
            ModifyIndex = acl.ModifyIndex,
        };
        return token with { Hash = AclHash.Compute(token) };
    }

    /// <summary>
    /// Builds the reply to a legacy bootstrap. A token without a type has no legacy form and yields an error, but remains stored.
    /// </summary>
    private static object FirstToken(StateEdit edit, string secret)
    {
        AclToken token = edit.Get(AclTables.Tokens, RowKey.FromText(secret))!;
        return (object?)LegacyAcl.From(token) ?? new ApplyError("Cannot convert ACLToken into compat token");
    }
}
