using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>The tables of access control.</summary>
internal static class AclTables
{
    /// <summary>By secret.</summary>
    public static readonly GenericTable<AclToken> Tokens = new();

    /// <summary>By accessor. Of two tokens with the same one the last written is found.</summary>
    public static readonly GenericTable<AclToken> TokensByAccessor = new();

    /// <summary>Tokens that expire: by <see cref="Locality"/>, second, secret.</summary>
    public static readonly GenericTable<AclToken> TokensByExpiry = new();

    /// <summary>Tokens of the old system that the leader has not renewed yet, by secret.</summary>
    public static readonly GenericTable<AclToken> TokensWithoutAccessor = new();

    /// <summary>By id.</summary>
    public static readonly GenericTable<AclPolicy> Policies = new();

    public static readonly GenericTable<AclPolicy> PoliciesByName = new();

    /// <summary>By id.</summary>
    public static readonly GenericTable<AclRole> Roles = new();

    public static readonly GenericTable<AclRole> RolesByName = new();

    /// <summary>By id.</summary>
    public static readonly GenericTable<AclBindingRule> BindingRules = new();

    /// <summary>By name.</summary>
    public static readonly GenericTable<AclAuthMethod> AuthMethods = new();

    /// <summary>Where the tokens of this datacenter alone and those of all are kept apart.</summary>
    public static byte Locality(bool local) => local ? (byte)1 : (byte)0;
}
