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

    public static bool TryApply(StateEdit edit, ulong index, CommandType type, ReadOnlySpan<byte> body, out object? result)
    {
        var reader = new MsgPackReader(body);
        StateEdit.Savepoint before = edit.Save();
        string? fault = Apply(edit, index, type, ref reader);
        result = fault is null ? null : new ApplyError(fault);
        if (fault is not null) edit.Rollback(before);
        return !reader.Failed;
    }

    /// <returns>The reason the command is rejected, or null.</returns>
    private static string? Apply(StateEdit edit, ulong index, CommandType type, ref MsgPackReader reader)
    {
        switch (type)
        {
            case CommandType.AclTokenSet:
                AclTokenSetRequest tokens = AclTokenSetRequestCodec.Read(ref reader);
                return Each(tokens.Tokens, token => AclTokenWriter.Set(edit, index, token, tokens));
            case CommandType.AclTokenDelete:
                return Each(AclTokenDeleteRequestCodec.Read(ref reader).TokenIds, id => AclTokenWriter.DeleteByAccessor(edit, index, id));
            case CommandType.AclBootstrap:
                AclBootstrapRequest first = AclBootstrapRequestCodec.Read(ref reader);
                return Bootstrap(edit, index, first.ResetIndex, first.Token ?? new AclToken(), isLegacy: false);
            case CommandType.AclPolicySet:
                return Each(AclPolicySetRequestCodec.Read(ref reader).Policies, policy => AclPolicyWriter.Set(edit, index, policy));
            case CommandType.AclPolicyDelete:
                return Each(AclPolicyDeleteRequestCodec.Read(ref reader).PolicyIds, id => AclPolicyWriter.Delete(edit, index, id));
            case CommandType.AclRoleSet:
                AclRoleSetRequest roles = AclRoleSetRequestCodec.Read(ref reader);
                return Each(roles.Roles, role => AclPolicyWriter.Set(edit, index, role, roles.AllowMissingLinks));
            case CommandType.AclRoleDelete:
                return Each(AclRoleDeleteRequestCodec.Read(ref reader).RoleIds, id => AclPolicyWriter.DeleteRole(edit, index, id));
            case CommandType.AclBindingRuleSet:
                return Each(AclBindingRuleSetRequestCodec.Read(ref reader).BindingRules, rule => AclLoginWriter.Set(edit, index, rule));
            case CommandType.AclBindingRuleDelete:
                foreach (string id in AclBindingRuleDeleteRequestCodec.Read(ref reader).BindingRuleIds ?? [])
                    AclLoginWriter.DeleteRule(edit, index, id);
                return null;
            case CommandType.AclAuthMethodSet:
                return Each(AclAuthMethodSetRequestCodec.Read(ref reader).AuthMethods, method => AclLoginWriter.Set(edit, index, method));
            case CommandType.AclAuthMethodDelete:
                foreach (string name in AclAuthMethodDeleteRequestCodec.Read(ref reader).AuthMethodNames ?? [])
                    AclLoginWriter.DeleteMethod(edit, index, name);
                return null;
            default:
                throw new ArgumentOutOfRangeException(nameof(type), type, "not an ACL command");
        }
    }

    /// <summary>Returns the object that an applied command has stored, or null unless the command sets exactly one ACL object.</summary>
    public static object? FindStored(StateEdit edit, ReadOnlySpan<byte> command)
    {
        var reader = new MsgPackReader(command[1..]);
        return RaftCommands.TypeOf(command) switch
        {
            CommandType.AclTokenSet when AclTokenSetRequestCodec.Read(ref reader).Tokens is [var token] =>
                edit.Get(AclTables.Tokens, RowKey.OfText(token.SecretId)),
            CommandType.AclPolicySet when AclPolicySetRequestCodec.Read(ref reader).Policies is [var policy] =>
                edit.Get(AclTables.Policies, RowKey.OfUuid(policy.Id)),
            CommandType.AclRoleSet when AclRoleSetRequestCodec.Read(ref reader).Roles is [var role] =>
                edit.Get(AclTables.Roles, RowKey.OfUuid(role.Id)),
            CommandType.AclBindingRuleSet when AclBindingRuleSetRequestCodec.Read(ref reader).BindingRules is [var rule] =>
                edit.Get(AclTables.BindingRules, RowKey.OfUuid(rule.Id)),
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

        if (AclTokenWriter.Set(edit, index, token, Plain, isLegacy) is { } fault) return $"failed inserting bootstrap token: {fault}";
        edit.SetIndex(IndexNames.TokenBootstrap, index);
        return null;
    }

    /// <summary>Returns the index of the last ACL bootstrap, or null if there has been none.</summary>
    public static ulong? BootstrapIndex(StateEdit edit) => edit.Index.Get(RowKey.OfName(IndexNames.TokenBootstrap))?.Value;

    private static string? Each<T>(IReadOnlyList<T>? items, Func<T, string?> apply)
    {
        foreach (T item in items ?? [])
        {
            if (apply(item) is { } fault) return fault;
        }

        return null;
    }
}
