using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies ACL commands. A command with several changes is atomic.</summary>
internal static class AclCommands
{
    /// <summary>Default options for storing a token: no CAS, missing links not allowed, not replicated.</summary>
    public static readonly AclTokenSetRequest Plain = new();

    public static readonly IReadOnlyList<RaftCommand> All =
    [
        Declare(
            CommandType.AclTokenSet, new("fsm.acl.token", "upsert"), AclTokenSetRequestCodec.Write, AclTokenSetRequestCodec.Read,
            static (edit, index, request) => Each(request.Tokens, token => AclTokenWriter.Set(edit, index, token, request)),
            isReplicated: true),
        Declare(
            CommandType.AclTokenDelete, new("fsm.acl.token", "delete"), AclTokenDeleteRequestCodec.Write, AclTokenDeleteRequestCodec.Read,
            static (edit, index, request) => Each(request.TokenIds, id => AclTokenWriter.DeleteByAccessor(edit, index, id))),
        Declare(
            CommandType.AclBootstrap, new("fsm.acl.token", "bootstrap"), AclBootstrapRequestCodec.Write, AclBootstrapRequestCodec.Read,
            static (edit, index, request) => Bootstrap(edit, index, request.ResetIndex, request.Token ?? new AclToken(), isLegacy: false)),
        Declare(
            CommandType.AclPolicySet, new("fsm.acl.policy", "upsert"), AclPolicySetRequestCodec.Write, AclPolicySetRequestCodec.Read,
            static (edit, index, request) => Each(request.Policies, policy => AclPolicyWriter.Set(edit, index, policy)),
            isReplicated: true),
        Declare(
            CommandType.AclPolicyDelete, new("fsm.acl.policy", "delete"),
            AclPolicyDeleteRequestCodec.Write, AclPolicyDeleteRequestCodec.Read,
            static (edit, index, request) => Each(request.PolicyIds, id => AclPolicyWriter.Delete(edit, index, id))),
        Declare(
            CommandType.AclRoleSet, new("fsm.acl.role", "upsert"), AclRoleSetRequestCodec.Write, AclRoleSetRequestCodec.Read,
            static (edit, index, request) => Each(request.Roles, role => AclPolicyWriter.Set(edit, index, role, request.AllowMissingLinks)),
            isReplicated: true),
        Declare(
            CommandType.AclRoleDelete, new("fsm.acl.role", "delete"), AclRoleDeleteRequestCodec.Write, AclRoleDeleteRequestCodec.Read,
            static (edit, index, request) => Each(request.RoleIds, id => AclPolicyWriter.DeleteRole(edit, index, id))),
        Declare(
            CommandType.AclBindingRuleSet, new("fsm.acl.bindingrule", "upsert"),
            AclBindingRuleSetRequestCodec.Write, AclBindingRuleSetRequestCodec.Read,
            static (edit, index, request) => Each(request.BindingRules, rule => AclLoginWriter.Set(edit, index, rule))),
        Declare(
            CommandType.AclBindingRuleDelete, new("fsm.acl.bindingrule", "delete"),
            AclBindingRuleDeleteRequestCodec.Write, AclBindingRuleDeleteRequestCodec.Read,
            static (edit, index, request) => DeleteEach(request.BindingRuleIds, id => AclLoginWriter.DeleteRule(edit, index, id))),
        Declare(
            CommandType.AclAuthMethodSet, new("fsm.acl.authmethod", "upsert"),
            AclAuthMethodSetRequestCodec.Write, AclAuthMethodSetRequestCodec.Read,
            static (edit, index, request) => Each(request.AuthMethods, method => AclLoginWriter.Set(edit, index, method))),
        Declare(
            CommandType.AclAuthMethodDelete, new("fsm.acl.authmethod", "delete"),
            AclAuthMethodDeleteRequestCodec.Write, AclAuthMethodDeleteRequestCodec.Read,
            static (edit, index, request) => DeleteEach(request.AuthMethodNames, name => AclLoginWriter.DeleteMethod(edit, index, name))),
    ];

    /// <summary>Returns the object that an applied command has stored, or null unless the command sets exactly one ACL object.</summary>
    public static object? FindStored(StateEdit edit, ReadOnlySpan<byte> command)
    {
        var reader = new MsgPackReader(command[1..]);
        return RaftCommands.GetType(command) switch
        {
            CommandType.AclTokenSet when AclTokenSetRequestCodec.Read(ref reader).Tokens is [var token] =>
                edit.Get(AclTables.Tokens, RowKey.FromText(token.SecretId)),
            CommandType.AclPolicySet when AclPolicySetRequestCodec.Read(ref reader).Policies is [var policy] =>
                edit.Get(AclTables.Policies, RowKey.FromUuid(policy.Id)),
            CommandType.AclRoleSet when AclRoleSetRequestCodec.Read(ref reader).Roles is [var role] =>
                edit.Get(AclTables.Roles, RowKey.FromUuid(role.Id)),
            CommandType.AclBindingRuleSet when AclBindingRuleSetRequestCodec.Read(ref reader).BindingRules is [var rule] =>
                edit.Get(AclTables.BindingRules, RowKey.FromUuid(rule.Id)),
            CommandType.AclAuthMethodSet when AclAuthMethodSetRequestCodec.Read(ref reader).AuthMethods is [var method] =>
                AclLoginWriter.FindMethod(edit, method.Name),
            _ => null,
        };
    }

    /// <summary>Stores the bootstrap token. Allowed only once, unless the correct reset index is given.</summary>
    public static string? Bootstrap(StateEdit edit, ulong index, ulong resetIndex, AclToken token, bool isLegacy)
    {
        if (BootstrapIndex(edit) is { } last)
        {
            if (resetIndex == 0) return "ACL bootstrap no longer allowed";
            if (resetIndex != last) return "Invalid ACL bootstrap reset index";
        }

        if (AclTokenWriter.Set(edit, index, token, Plain, isLegacy) is { } error) return $"failed inserting bootstrap token: {error}";
        edit.SetIndex(IndexNames.TokenBootstrap, index);
        return null;
    }

    /// <summary>Returns the index of the last ACL bootstrap, or null if there has been none.</summary>
    public static ulong? BootstrapIndex(StateEdit edit) => edit.Index.Get(RowKey.FromName(IndexNames.TokenBootstrap))?.Value;

    /// <param name="apply">Returns the reason the command is rejected, or null. A rejected command is rolled back.</param>
    private static RaftCommand<T> Declare<T>(
        CommandType type, ApplyMetric metric, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read,
        Func<StateEdit, ulong, T, string?> apply, bool isReplicated = false)
        where T : class, ICommandRequest
    {
        return new(type, write, read, ApplyAtomically) { Metrics = [metric], IsReplicated = _ => isReplicated };

        ApplyError? ApplyAtomically(StateEdit edit, ulong index, T request)
        {
            StateEdit.Savepoint before = edit.Save();
            if (apply(edit, index, request) is not { } error) return null;
            edit.Rollback(before);
            return new ApplyError(error);
        }
    }

    /// <returns>Always null, because these deletions cannot fail.</returns>
    private static string? DeleteEach(IReadOnlyList<string>? ids, Action<string> delete)
    {
        foreach (string id in ids ?? []) delete(id);
        return null;
    }

    private static string? Each<T>(IReadOnlyList<T>? items, Func<T, string?> apply)
    {
        foreach (T item in items ?? [])
        {
            if (apply(item) is { } error) return error;
        }

        return null;
    }
}
