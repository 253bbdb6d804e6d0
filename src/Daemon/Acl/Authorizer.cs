using System.Text;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// Answers what the bearer of a token may do: the merged rules of its policies, and behind them the default policy. Immutable, made
/// once for each set of policies and shared by all requests. Asking allocates nothing.
/// </summary>
internal sealed class Authorizer
{
    /// <summary>Longer names than any that are asked for as text and matched as bytes go to the heap.</summary>
    private const int StackBytes = 256;

    /// <summary>Everything. Also the answer where access control is off.</summary>
    public static readonly Authorizer ManageAll = new(isOpen: true, manages: true);

    /// <summary>The default policy <c>allow</c>: everything but access control itself and snapshots.</summary>
    public static readonly Authorizer AllowAll = new(isOpen: true, manages: false);

    /// <summary>The default policy <c>deny</c>.</summary>
    public static readonly Authorizer DenyAll = new(isOpen: false, manages: false);

    private readonly RuleTable<char>?[] _tables = new RuleTable<char>?[(int)AccessResource.Snapshot + 1];
    private readonly RuleTable<byte>? _keys;
    private readonly AccessLevel _acl;
    private readonly AccessLevel _keyring;
    private readonly AccessLevel _operator;
    private readonly bool _deniesMesh;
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
        _deniesMesh = merged.DeniesMesh;
        _keys = merged.KeyTable();
        foreach (AccessResource resource in RuleMerger.NamedByText) _tables[(int)resource] = merged.Table(resource);
        ReadsNodes = MayReadAll(AccessResource.Node);
        ReadsServices = MayReadAll(AccessResource.Service);
        ReadsKeys = MayReadAll(AccessResource.Key);
    }

    /// <summary>Every node may be read, so that lists of them need no filter.</summary>
    public bool ReadsNodes { get; }

    /// <summary>Every service may be read.</summary>
    public bool ReadsServices { get; }

    /// <summary>Every key may be read.</summary>
    public bool ReadsKeys { get; }

    public bool ReadsCatalog => ReadsNodes && ReadsServices;

    /// <summary>What becomes of a connection that no intention speaks of. Rules have no say in it.</summary>
    public bool AllowsByDefault => _isOpen;

    /// <param name="policies">Those of the token, in any order. They stay as they are.</param>
    /// <param name="fallback">What counts where no rule matches: one of the three fixed ones.</param>
    public static Authorizer Create(IEnumerable<AccessRules> policies, Authorizer fallback)
    {
        var merged = new RuleMerger();
        foreach (AccessRules rules in policies) merged.Add(rules);
        return merged.IsEmpty ? fallback : new Authorizer(merged, fallback);
    }

    /// <summary>By the name that a default policy has in configurations: <c>allow</c> or <c>deny</c>.</summary>
    public static Authorizer OfDefaultPolicy(string name) => name == "allow" ? AllowAll : DenyAll;

    /// <summary>A copy for one request, which notes what it refuses.</summary>
    public Authorizer Telling(Denial denial)
    {
        if (ReferenceEquals(this, ManageAll)) return this;
        var copy = (Authorizer)MemberwiseClone();
        copy._denial = denial;
        return copy;
    }

    /// <param name="name">As <see cref="AccessResource"/> says; compared byte by byte.</param>
    public bool MayRead(AccessResource resource, ReadOnlySpan<char> name = default) => May(resource, name, AccessLevel.Read);

    /// <inheritdoc cref="MayRead(AccessResource, ReadOnlySpan{char})"/>
    public bool MayWrite(AccessResource resource, ReadOnlySpan<char> name = default) => May(resource, name, AccessLevel.Write);

    public bool MayReadKey(ReadOnlySpan<byte> key) => MayKey(key, AccessLevel.Read);

    public bool MayWriteKey(ReadOnlySpan<byte> key) => MayKey(key, AccessLevel.Write);

    /// <summary>Asked of the very prefix of a request, where the servers want a permission of its own for lists.</summary>
    public bool MayListKeys(ReadOnlySpan<byte> prefix) => MayKey(prefix, AccessLevel.List);

    /// <summary>Whether all keys with the prefix may be written, those included that do not exist.</summary>
    public bool MayWriteKeys(ReadOnlySpan<byte> prefix) =>
        Decide(_keys?.FindWriteBelow(prefix) ?? AccessLevel.None, AccessLevel.Write) || RefuseKey(prefix, AccessLevel.Write);

    /// <summary>Whether nothing of the kind is hidden: one refusal for any name is enough to say no.</summary>
    public bool MayReadAll(AccessResource resource) => resource == AccessResource.Key
        ? _keys?.GrantsAll(AccessLevel.Read) ?? _isOpen
        : _tables[(int)resource]?.GrantsAll(AccessLevel.Read) ?? _isOpen;

    /// <summary>Whether some node, service or session may be writable. False means that none is.</summary>
    public bool MayWriteAny(AccessResource resource) => _isOpen || _tables[(int)resource]?.GrantsAny(AccessLevel.Write) == true;

    private bool May(AccessResource resource, ReadOnlySpan<char> name, AccessLevel wanted)
    {
        if (Grants(resource, name, wanted)) return true;
        if (resource == AccessResource.Mesh && !_deniesMesh) resource = AccessResource.Operator;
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
            case AccessResource.Mesh: return !_deniesMesh && _operator.Grants(wanted);
            case AccessResource.Key: return MayKey(name, wanted);
            case AccessResource.Intention when name is "*": return MayAllIntentions(wanted);
            default: return Decide(_tables[(int)resource]?.Find(name) ?? AccessLevel.None, wanted);
        }
    }

    /// <summary>To read intentions of all services one that may be read is enough; to write them none may be refused.</summary>
    private bool MayAllIntentions(AccessLevel wanted)
    {
        RuleTable<char>? rules = _tables[(int)AccessResource.Intention];
        return (wanted == AccessLevel.Read ? rules?.GrantsAny(wanted) : rules?.GrantsAll(wanted)) ?? _isOpen;
    }

    private bool MayKey(ReadOnlySpan<byte> key, AccessLevel wanted) =>
        Decide(_keys?.Find(key) ?? AccessLevel.None, wanted) || RefuseKey(key, wanted);

    private bool RefuseKey(ReadOnlySpan<byte> key, AccessLevel wanted)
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
