using System.Text;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// Checks a token's permissions against the merged rules of its policies, falling back to the default policy. Immutable, built once per set
/// of policies and shared by all requests. Checks do not allocate.
/// </summary>
internal sealed class Authorizer
{
    /// <summary>Size of the stack buffer for encoding a name as UTF-8. Longer names use the heap.</summary>
    private const int StackBytes = 256;

    /// <summary>Allows everything. Also used when ACLs are disabled.</summary>
    public static readonly Authorizer ManageAll = new(isOpen: true, manages: true);

    /// <summary>The default policy <c>allow</c>: allows everything except ACL management and snapshots.</summary>
    public static readonly Authorizer AllowAll = new(isOpen: true, manages: false);

    /// <summary>The default policy <c>deny</c>.</summary>
    public static readonly Authorizer DenyAll = new(isOpen: false, manages: false);

    private readonly RuleTable<char>?[] _tables = new RuleTable<char>?[(int)AccessResource.Snapshot + 1];
    private readonly RuleTable<byte>? _keys;
    private readonly AccessLevel _acl;
    private readonly AccessLevel _keyring;
    private readonly AccessLevel _operator;

    // None if the operator rule decides.
    private readonly AccessLevel _mesh;
    private readonly AccessLevel _peering;

    private readonly bool _isOpen;
    private Denial? _denial;

    private Authorizer(bool isOpen, bool manages)
    {
        _isOpen = isOpen;
        _acl = manages ? AccessLevel.Write : AccessLevel.Deny;
        _keyring = _operator = isOpen ? AccessLevel.Write : AccessLevel.Deny;
        ReadsNodes = ReadsServices = ReadsKeys = isOpen;
    }

    private Authorizer(RuleMerger merged, Authorizer fallback)
    {
        _isOpen = fallback._isOpen;
        _acl = merged.Acl == AccessLevel.None ? fallback._acl : merged.Acl;
        _keyring = merged.Keyring == AccessLevel.None ? fallback._keyring : merged.Keyring;
        _operator = merged.Operator == AccessLevel.None ? fallback._operator : merged.Operator;
        _mesh = merged.Mesh;
        _peering = merged.Peering;
        _keys = merged.KeyTable();
        foreach (AccessResource resource in RuleMerger.NamedByText) _tables[(int)resource] = merged.Table(resource);
        ReadsNodes = MayReadAll(AccessResource.Node);
        ReadsServices = MayReadAll(AccessResource.Service);
        ReadsKeys = MayReadAll(AccessResource.Key);
    }

    /// <summary>True if every node is readable, so node lists need no filtering.</summary>
    public bool ReadsNodes { get; }

    /// <summary>True if every service is readable.</summary>
    public bool ReadsServices { get; }

    /// <summary>True if every key is readable.</summary>
    public bool ReadsKeys { get; }

    public bool ReadsCatalog => ReadsNodes && ReadsServices;

    /// <summary>
    /// Whether rows imported from cluster peers are readable. Rules name local nodes and services, so the token must either read all of
    /// them, or be able to write some service, as the token of a proxy is.
    /// </summary>
    public bool ReadsImports => ReadsCatalog || MayWriteAny(AccessResource.Service);

    /// <summary>Whether a connection that matches no intention is allowed. Depends only on the default policy, not on rules.</summary>
    public bool AllowsByDefault => _isOpen;

    /// <param name="policies">The token's policies, in any order. They are not modified.</param>
    /// <param name="fallback">The authorizer that applies when no rule matches; one of the three built-in authorizers.</param>
    public static Authorizer Create(IEnumerable<AccessRules> policies, Authorizer fallback)
    {
        var merged = new RuleMerger();
        foreach (AccessRules rules in policies) merged.Add(rules);
        return merged.IsEmpty ? fallback : new Authorizer(merged, fallback);
    }

    /// <summary>Returns the authorizer for a configured default policy: <c>allow</c> or <c>deny</c>.</summary>
    public static Authorizer FromDefaultPolicy(string name) => name == "allow" ? AllowAll : DenyAll;

    /// <summary>Returns a per-request copy that records denied permissions.</summary>
    public Authorizer WithDenialRecorder(Denial denial)
    {
        if (ReferenceEquals(this, ManageAll)) return this;
        var copy = (Authorizer)MemberwiseClone();
        copy._denial = denial;
        return copy;
    }

    /// <param name="name">The resource name, as documented on <see cref="AccessResource"/>; compared byte by byte.</param>
    public bool MayRead(AccessResource resource, ReadOnlySpan<char> name = default) => May(resource, name, AccessLevel.Read);

    /// <inheritdoc cref="MayRead(AccessResource, ReadOnlySpan{char})"/>
    public bool MayWrite(AccessResource resource, ReadOnlySpan<char> name = default) => May(resource, name, AccessLevel.Write);

    public bool MayReadKey(ReadOnlySpan<byte> key) => MayKey(key, AccessLevel.Read);

    public bool MayWriteKey(ReadOnlySpan<byte> key) => MayKey(key, AccessLevel.Write);

    /// <summary>
    /// Checks the list permission on a request's prefix. Used when the servers require a separate permission for listing keys.
    /// </summary>
    public bool MayListKeys(ReadOnlySpan<byte> prefix) => MayKey(prefix, AccessLevel.List);

    /// <summary>Returns whether all keys with the prefix are readable, so that a listing of the prefix needs no filtering.</summary>
    public bool ReadsKeysBelow(ReadOnlySpan<byte> prefix) => ReadsKeys || (_keys?.GrantsBelow(prefix, AccessLevel.Read) ?? _isOpen);

    /// <summary>Returns whether all keys with the prefix are writable, including keys that do not exist.</summary>
    public bool MayWriteKeys(ReadOnlySpan<byte> prefix) =>
        Decide(_keys?.FindWriteBelow(prefix) ?? AccessLevel.None, AccessLevel.Write) || DenyKey(prefix, AccessLevel.Write);

    /// <summary>Returns whether every resource of this type is readable. A denial for any name makes the result false.</summary>
    public bool MayReadAll(AccessResource resource) => resource == AccessResource.Key
        ? _keys?.GrantsAll(AccessLevel.Read) ?? _isOpen
        : _tables[(int)resource]?.GrantsAll(AccessLevel.Read) ?? _isOpen;

    /// <summary>Returns whether any node, service or session might be readable. False means that none is.</summary>
    public bool MayReadAny(AccessResource resource) => _isOpen || _tables[(int)resource]?.GrantsAny(AccessLevel.Read) == true;

    /// <summary>Returns whether any node, service or session might be writable. False means that none is.</summary>
    public bool MayWriteAny(AccessResource resource) => _tables[(int)resource]?.GrantsAny(AccessLevel.Write) ?? _isOpen;

    /// <summary>Returns the resource whose rule decides. Mesh and peering fall back to the operator rule.</summary>
    public AccessResource FindDeciding(AccessResource resource) => resource switch
    {
        AccessResource.Mesh when _mesh == AccessLevel.None => AccessResource.Operator,
        AccessResource.Peering when _peering == AccessLevel.None => AccessResource.Operator,
        _ => resource,
    };

    private bool May(AccessResource resource, ReadOnlySpan<char> name, AccessLevel wanted)
    {
        if (Grants(resource, name, wanted)) return true;
        _denial?.Note(resource, name.ToString(), wanted);
        return false;
    }

    private bool Grants(AccessResource resource, ReadOnlySpan<char> name, AccessLevel wanted)
    {
        switch (resource)
        {
            case AccessResource.Acl: return _acl.Grants(wanted);
            case AccessResource.Snapshot: return _acl.Grants(AccessLevel.Write);
            case AccessResource.Keyring: return _keyring.Grants(wanted);
            case AccessResource.Operator: return _operator.Grants(wanted);
            case AccessResource.Mesh: return (_mesh == AccessLevel.None ? _operator : _mesh).Grants(wanted);
            case AccessResource.Peering: return (_peering == AccessLevel.None ? _operator : _peering).Grants(wanted);
            case AccessResource.Key: return MayKey(name, wanted);
            case AccessResource.Intention when name is "*": return MayAllIntentions(wanted);
            default: return Decide(_tables[(int)resource]?.Find(name) ?? AccessLevel.None, wanted);
        }
    }

    /// <summary>
    /// Checks wildcard intentions. Reading requires read access to at least one service's intentions; writing requires write access to all
    /// of them.
    /// </summary>
    private bool MayAllIntentions(AccessLevel wanted)
    {
        RuleTable<char>? rules = _tables[(int)AccessResource.Intention];
        return (wanted == AccessLevel.Read ? rules?.GrantsAny(wanted) : rules?.GrantsAll(wanted)) ?? _isOpen;
    }

    private bool MayKey(ReadOnlySpan<byte> key, AccessLevel wanted) =>
        Decide(_keys?.Find(key) ?? AccessLevel.None, wanted) || DenyKey(key, wanted);

    private bool DenyKey(ReadOnlySpan<byte> key, AccessLevel wanted)
    {
        _denial?.Note(AccessResource.Key, Encoding.UTF8.GetString(key), wanted);
        return false;
    }

    private bool MayKey(ReadOnlySpan<char> key, AccessLevel wanted)
    {
        int size = Encoding.UTF8.GetMaxByteCount(key.Length);
        Span<byte> bytes = size <= StackBytes ? stackalloc byte[StackBytes] : new byte[size];
        return MayKey(bytes[..Encoding.UTF8.GetBytes(key, bytes)], wanted);
    }

    private bool Decide(AccessLevel rule, AccessLevel wanted) => rule == AccessLevel.None ? _isOpen : rule.Grants(wanted);
}
