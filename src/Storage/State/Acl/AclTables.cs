using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The ACL tables.</summary>
internal static class AclTables
{
    /// <summary>Tokens by secret ID.</summary>
    public static readonly SavedTable<AclToken> Tokens = new(
        CommandType.AclTokenSet, ("token", "tokens"), AclTokenCodec.Write, AclTokenCodec.Read, AclTokenWriter.Insert,
        static (_, token) => token.AccessorId, isSecret: true);

    /// <summary>Tokens by accessor ID. If two tokens share an accessor ID, the last one written wins.</summary>
    public static readonly DerivedTable<AclToken> TokensByAccessor = new();

    /// <summary>Expiring tokens, by <see cref="Locality"/>, expiration time in seconds and secret ID.</summary>
    public static readonly DerivedTable<AclToken> TokensByExpiry = new();

    /// <summary>Legacy tokens that the leader has not upgraded yet, by secret ID.</summary>
    public static readonly DerivedTable<AclToken> TokensWithoutAccessor = new();

    /// <summary>Policies by ID.</summary>
    public static readonly SavedTable<AclPolicy> Policies = new(
        CommandType.AclPolicySet, ("policy", "policies"), AclPolicyCodec.Write, AclPolicyCodec.Read, AclPolicyWriter.Insert,
        static (_, policy) => policy.Name);

    public static readonly DerivedTable<AclPolicy> PoliciesByName = new();

    /// <summary>Roles by ID.</summary>
    public static readonly SavedTable<AclRole> Roles = new(
        CommandType.AclRoleSet, ("role", "roles"), AclRoleCodec.Write, AclRoleCodec.Read, AclPolicyWriter.Insert,
        static (_, role) => role.Name);

    public static readonly DerivedTable<AclRole> RolesByName = new();

    /// <summary>Binding rules by ID.</summary>
    public static readonly SavedTable<AclBindingRule> BindingRules = new(
        CommandType.AclBindingRuleSet, ("binding rule", "binding rules"), AclBindingRuleCodec.Write, AclBindingRuleCodec.Read,
        AclLoginWriter.Insert, static (_, rule) => rule.Id);

    /// <summary>Auth methods by name.</summary>
    public static readonly SavedTable<AclAuthMethod> AuthMethods = new(
        CommandType.AclAuthMethodSet, ("auth method", "auth methods"), AclAuthMethodCodec.Write, AclAuthMethodCodec.Read,
        AclLoginWriter.Insert, static (_, method) => method.Name, isSecret: true);

    /// <summary>Returns the key prefix that separates local tokens from global tokens.</summary>
    public static byte Locality(bool local) => local ? (byte)1 : (byte)0;
}
