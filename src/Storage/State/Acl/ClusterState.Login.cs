using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Auth method and binding rule queries.</summary>
public sealed partial class ClusterState
{
    /// <param name="name">Case-insensitive.</param>
    public QueryResult<AclAuthMethod?> AclAuthMethod(string name, WatchSet? watches) =>
        new(IndexOf(IndexNames.AclAuthMethods), Row(AclTables.AuthMethods, RowKey.FromName(name), watches));

    /// <summary>Returns all auth methods, ordered by name.</summary>
    public QueryResult<IReadOnlyList<AclAuthMethod>> AclAuthMethods(WatchSet? watches) =>
        new(IndexOf(IndexNames.AclAuthMethods), Rows(AclTables.AuthMethods, [], watches));

    public QueryResult<AclBindingRule?> AclBindingRule(string id, WatchSet? watches) =>
        new(IndexOf(IndexNames.AclBindingRules), Row(AclTables.BindingRules, RowKey.FromUuid(id), watches));

    /// <summary>Returns binding rules, ordered by ID.</summary>
    /// <param name="method">An auth method name (case-insensitive); empty for all rules.</param>
    public QueryResult<IReadOnlyList<AclBindingRule>> AclBindingRules(string method, WatchSet? watches)
    {
        List<AclBindingRule> rules = Rows(AclTables.BindingRules, [], watches);
        if (method.Length > 0) rules.RemoveAll(rule => !rule.AuthMethod.Equals(method, StringComparison.OrdinalIgnoreCase));
        return new(IndexOf(IndexNames.AclBindingRules), rules);
    }
}
