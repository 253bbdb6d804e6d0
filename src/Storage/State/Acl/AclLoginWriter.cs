using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Writes and deletes auth methods and binding rules. Methods that can fail return an error message, or null on success.</summary>
internal static class AclLoginWriter
{
    public static AclAuthMethod? FindMethod(StateEdit edit, string name) => edit.Get(AclTables.AuthMethods, RowKey.FromName(name));

    public static string? Set(StateEdit edit, ulong index, AclAuthMethod method)
    {
        if (method.Name.Length == 0) return "Missing ACL Auth Method Name";
        if (method.Type.Length == 0) return "Missing ACL Auth Method Type";
        Insert(edit, method with { CreateIndex = FindMethod(edit, method.Name)?.CreateIndex ?? index, ModifyIndex = index });
        return null;
    }

    /// <summary>Stores an auth method unmodified, without validation.</summary>
    public static void Insert(StateEdit edit, AclAuthMethod method)
    {
        edit.Set(AclTables.AuthMethods, RowKey.FromName(method.Name), method);
        edit.RaiseIndex(IndexNames.AclAuthMethods, method.ModifyIndex);
    }

    /// <summary>Deletes an auth method, its binding rules and the tokens created by its logins.</summary>
    public static void DeleteMethod(StateEdit edit, ulong index, string name)
    {
        if (FindMethod(edit, name) is not { } method) return;
        var rules = new List<AclBindingRule>();
        foreach (ByteMapEntry<AclBindingRule> row in edit.Rows(AclTables.BindingRules).WithPrefix([]))
        {
            if (RowKey.FromName(row.Value.AuthMethod).AsSpan().SequenceEqual(RowKey.FromName(method.Name))) rules.Add(row.Value);
        }

        foreach (AclBindingRule rule in rules) DeleteRule(edit, index, rule.Id);
        AclTokenWriter.DeleteOfMethod(edit, index, method);
        edit.Remove(AclTables.AuthMethods, RowKey.FromName(name));
        edit.RaiseIndex(IndexNames.AclAuthMethods, index);
    }

    public static string? Set(StateEdit edit, ulong index, AclBindingRule rule)
    {
        if (rule.Id.Length == 0) return "Missing ACL Binding Rule ID";
        if (rule.AuthMethod.Length == 0) return "Missing ACL Binding Rule Auth Method";
        if (UuidText.Check(rule.Id) is { } malformed) return $"failed acl binding rule lookup: index error: {malformed}";
        AclBindingRule? stored = edit.Get(AclTables.BindingRules, RowKey.FromUuid(rule.Id));
        if (FindMethod(edit, rule.AuthMethod) is null) return "failed inserting acl binding rule: auth method not found";
        Insert(edit, rule with { CreateIndex = stored?.CreateIndex ?? index, ModifyIndex = index });
        return null;
    }

    /// <summary>Stores a binding rule unmodified, without validation.</summary>
    public static void Insert(StateEdit edit, AclBindingRule rule)
    {
        edit.Set(AclTables.BindingRules, RowKey.FromUuid(rule.Id), rule);
        edit.RaiseIndex(IndexNames.AclBindingRules, rule.ModifyIndex);
    }

    /// <summary>Deletes a binding rule. A malformed ID matches no rule and is not an error.</summary>
    public static void DeleteRule(StateEdit edit, ulong index, string id)
    {
        if (UuidText.Check(id) is null && edit.Remove(AclTables.BindingRules, RowKey.FromUuid(id)))
            edit.RaiseIndex(IndexNames.AclBindingRules, index);
    }
}
