using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The ACL tables.</summary>
internal static class AclTables
{
    /// <summary>Tokens by secret ID.</summary>
    public static readonly GenericTable<AclToken> Tokens = new();

    /// <summary>Tokens by accessor ID. If two tokens share an accessor ID, the last one written wins.</summary>
    public static readonly GenericTable<AclToken> TokensByAccessor = new();

    /// <summary>Expiring tokens, by <see cref="Locality"/>, expiration time in seconds and secret ID.</summary>
    public static readonly GenericTable<AclToken> TokensByExpiry = new();

    /// <summary>Legacy tokens that the leader has not upgraded yet, by secret ID.</summary>
    public static readonly GenericTable<AclToken> TokensWithoutAccessor = new();

    /// <summary>Policies by ID.</summary>
    public static readonly GenericTable<AclPolicy> Policies = new();

    public static readonly GenericTable<AclPolicy> PoliciesByName = new();

    /// <summary>Roles by ID.</summary>
    public static readonly GenericTable<AclRole> Roles = new();

    public static readonly GenericTable<AclRole> RolesByName = new();

    /// <summary>Binding rules by ID.</summary>
    public static readonly GenericTable<AclBindingRule> BindingRules = new();

    /// <summary>Auth methods by name.</summary>
    public static readonly GenericTable<AclAuthMethod> AuthMethods = new();

    /// <summary>Returns the key prefix that separates local tokens from global tokens.</summary>
    public static byte Locality(bool local) => local ? (byte)1 : (byte)0;
}
