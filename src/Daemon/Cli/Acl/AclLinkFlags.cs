using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>
/// The flags that specify the policies, roles and identities of a token or role, and the logic that merges them with the existing ones.
/// </summary>
internal sealed class AclLinkFlags
{
    private readonly Flag<List<string>> _policyIds;
    private readonly Flag<List<string>> _policyNames;
    private readonly Flag<List<string>>? _roleIds;
    private readonly Flag<List<string>>? _roleNames;
    private readonly Flag<List<string>> _services;
    private readonly Flag<List<string>> _nodes;

    /// <param name="kind">The kind of object that owns the links.</param>
    /// <param name="prefix">The prefix of the flag names.</param>
    public AclLinkFlags(FlagSet flags, AclKind kind, string prefix = "")
    {
        string links = $"Links the {kind.Word} to";
        const string Repeat = "Repeat it for several.";
        _policyIds = flags.Strings(prefix + "policy-id", $"{links} the policy whose ID starts with this. {Repeat}");
        _policyNames = flags.Strings(prefix + "policy-name", $"{links} the policy with this name. {Repeat}");
        if (kind == AclKind.Token)
        {
            _roleIds = flags.Strings(prefix + "role-id", $"{links} the role whose ID starts with this. {Repeat}");
            _roleNames = flags.Strings(prefix + "role-name", $"{links} the role with this name. {Repeat}");
        }

        _services = flags.Strings(
            prefix + "service-identity",
            $"Grants what a service and its sidecar need: NAME, or NAME:DC1,DC2 for only those datacenters. {Repeat}");
        _nodes = flags.Strings(prefix + "node-identity", $"Grants what a node's agent needs, as NAME:DC. {Repeat}");
    }

    public bool HasPolicies => _policyIds.Value.Count + _policyNames.Value.Count > 0;

    public bool HasRoles => (_roleIds?.Value.Count ?? 0) + (_roleNames?.Value.Count ?? 0) > 0;

    public bool HasServices => _services.Value.Count > 0;

    public bool HasNodes => _nodes.Value.Count > 0;

    public bool HasAny => HasPolicies || HasRoles || HasServices || HasNodes;

    /// <summary>Returns the retained links followed by the links given in the flags.</summary>
    public Task<(IReadOnlyList<AclLink> Links, string? Error)> PoliciesAsync(AclFinder finder, IReadOnlyList<AclLink>? existing) =>
        LinksAsync(finder, AclKind.Policy, _policyNames.Value, _policyIds.Value, existing);

    /// <inheritdoc cref="PoliciesAsync"/>
    public Task<(IReadOnlyList<AclLink> Links, string? Error)> RolesAsync(AclFinder finder, IReadOnlyList<AclLink>? existing) =>
        LinksAsync(finder, AclKind.Role, _roleNames?.Value ?? [], _roleIds?.Value ?? [], existing);

    /// <summary>
    /// Appends the identities given in the flags to the retained ones. A new identity replaces a retained one for the same service.
    /// </summary>
    /// <returns>An error message if a flag value is malformed, otherwise null.</returns>
    public string? Services(IReadOnlyList<AclServiceIdentity>? existing, out IReadOnlyList<AclServiceIdentity> services)
    {
        List<AclServiceIdentity> all = [.. existing ?? []];
        services = all;
        foreach (string text in _services.Value)
        {
            string[] parts = text.Split(':');
            if (parts.Length > 2) return $"Malformed -service-identity argument: {GoText.Quote(text)}";
            var identity = new AclServiceIdentity(parts[0], parts.Length == 2 ? parts[1].Split(',') : null);
            int at = existing is null ? -1 : all.FindIndex(known => known.ServiceName == identity.ServiceName);
            if (at < 0) all.Add(identity);
            else all[at] = identity;
        }

        return null;
    }

    /// <inheritdoc cref="Services"/>
    public string? Nodes(IReadOnlyList<AclNodeIdentity>? existing, out IReadOnlyList<AclNodeIdentity> nodes)
    {
        List<AclNodeIdentity> all = [.. existing ?? []];
        nodes = all;
        foreach (string text in _nodes.Value)
        {
            string[] parts = text.Split(':');
            if (parts.Length != 2) return $"Malformed -node-identity argument: {GoText.Quote(text)}";
            var identity = new AclNodeIdentity(parts[0], parts[1]);
            if (!all.Contains(identity)) all.Add(identity);
        }

        return null;
    }

    /// <summary>Builds the links. The agent resolves names, but ID prefixes must be resolved here.</summary>
    private static async Task<(IReadOnlyList<AclLink> Links, string? Error)> LinksAsync(
        AclFinder finder, AclKind kind, List<string> names, List<string> ids, IReadOnlyList<AclLink>? existing)
    {
        List<AclLink> links = [.. existing ?? []];
        foreach (string name in names)
        {
            if (!links.Exists(link => link.Name == name)) links.Add(new AclLink("", name));
        }

        foreach (string specified in ids)
        {
            (string id, string? error) = await finder.FindAsync(kind, specified);
            if (error is not null) return (links, $"Error resolving {kind.Word} ID {specified}: {error}");
            if (!links.Exists(link => link.Id == id)) links.Add(new AclLink(id));
        }

        return (links, null);
    }
}
