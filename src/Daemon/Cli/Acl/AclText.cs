using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>Formats ACL objects as human-readable text.</summary>
/// <param name="meta">Whether to include hashes and Raft indexes.</param>
internal sealed partial class AclText(bool meta)
{
    private readonly StringBuilder _text = new();

    /// <summary>Decodes an object from an agent's response. Must be called from within <see cref="Reply.TryRead"/>.</summary>
    /// <param name="typeName">Names the object's type in error messages; defaults to the name of <typeparamref name="T"/>.</param>
    public static T Read<T>(JsonElement element, Func<JsonFields, T> decode, string? typeName = null)
    {
        JsonFields fields = new JsonFields(element, typeName ?? typeof(T).Name).Lenient();
        T value = decode(fields);
        return fields.Finish() is { } error ? throw new UnexpectedShapeException(error) : value;
    }

    public string Token(JsonElement element)
    {
        AddToken(element, isListed: false);
        return _text.ToString();
    }

    public string Tokens(JsonElement list)
    {
        string separator = "";
        foreach (JsonElement element in list.Items())
        {
            _text.Append(separator);
            AddToken(element, isListed: true);
            separator = "\n";
        }

        return _text.ToString();
    }

    public string Policy(JsonElement element)
    {
        AclPolicy policy = Read(element, RecordInput.AclPolicy);
        Line("ID:           ", policy.Id);
        Line("Name:         ", policy.Name);
        AddPolicy(policy, "");
        return _text.Append("Rules:\n").Append(policy.Rules).ToString();
    }

    public string Policies(JsonElement list)
    {
        foreach (JsonElement element in list.Items())
        {
            AclPolicy policy = Read(element, RecordInput.AclPolicy);
            _text.Append(policy.Name).Append(":\n");
            Line("   ID:           ", policy.Id);
            AddPolicy(policy, "   ");
        }

        return _text.ToString();
    }

    public string Role(JsonElement element)
    {
        AclRole role = Read(element, RecordInput.AclRole);
        Line("ID:           ", role.Id);
        Line("Name:         ", role.Name);
        AddRole(role, "");
        return _text.ToString();
    }

    public string Roles(JsonElement list)
    {
        foreach (JsonElement element in list.Items())
        {
            AclRole role = Read(element, RecordInput.AclRole);
            _text.Append(role.Name).Append(":\n");
            Line("   ID:           ", role.Id);
            AddRole(role, "   ");
        }

        return _text.ToString();
    }

    public string Template(JsonElement element)
    {
        string name = element.Text("TemplateName");
        bool hasVariable = element.Text("Schema").Length > 0;
        Line("Name:            ", name);
        Line("Description:     ", element.Text("Description"));
        _text.Append(hasVariable ? "Input variables:\n\tName: String - Required\n" : "Input variables: None\n");
        string example = ShellText.Command($"consul-fast acl token create -templated-policy {name}");
        Line("Example usage:\n\t", hasVariable ? example + " -var name:api" : example);
        if (meta) AddRules("Raw Template:", element.Text("Template"), "");
        return _text.ToString().TrimEnd();
    }

    public string Templates(JsonElement map)
    {
        foreach (string name in map.Members().Select(static member => member.Name).Order(StringComparer.Ordinal)) Line("", name);
        return _text.ToString().TrimEnd();
    }

    private void AddToken(JsonElement element, bool isListed)
    {
        AclToken token = Read(element, RecordInput.AclToken);
        Line("AccessorID:       ", token.AccessorId);
        Line("SecretID:         ", token.SecretId);
        Line("Description:      ", token.Description);
        Line("Local:            ", token.Local ? "true" : "false");
        if (token.AuthMethod.Length > 0) Line("Auth Method:      ", token.AuthMethod);
        Line("Create Time:      ", Time(token.CreateTime));
        if (token.Expires) Line("Expiration Time:  ", Time(token.ExpirationTime!.Value));
        if (isListed) Line("Legacy:           ", element.Flag("Legacy") ? "true" : "false");
        AddMeta("", 18, token.Hash, token.CreateIndex, token.ModifyIndex);
        AddLinks("Policies", token.Policies, "");
        AddLinks("Roles", token.Roles, "");
        AddIdentities(token.ServiceIdentities, token.NodeIdentities, "");
        AddTemplatedPolicies(token.TemplatedPolicies, "");
        if (token.Rules.Length > 0) _text.Append("Rules:\n").Append(token.Rules).Append('\n');
        if (element.Text("ResolvedByAgent").Length > 0) AddExpansion(element);
    }

    private void AddExpansion(JsonElement token)
    {
        _text.Append("Expanded Roles:\n");
        foreach (AclRole role in token.Items("ExpandedRoles").Select(static element => Read(element, RecordInput.AclRole)))
        {
            Line("   ", role.Name + ":");
            AddRole(role, "      ");
        }

        _text.Append("Expanded Policies:\n");
        foreach (AclPolicy policy in token.Items("ExpandedPolicies").Select(static element => Read(element, RecordInput.AclPolicy)))
        {
            // The name of a synthetic policy encodes all of its rules.
            Line("   ", policy.CreateIndex == 0 ? "(synthetic):" : policy.Name + ":");
            AddPolicy(policy, "      ");
            AddRules("Rules:", policy.Rules, "      ");
        }

        Line("Resolved By:      ", token.Text("ResolvedByAgent"));
        Line("Default Policy:   ", token.Text("AgentACLDefaultPolicy"));
        Line("Down Policy:      ", token.Text("AgentACLDownPolicy"));
    }

    private void AddRules(string title, string rules, string indent)
    {
        Line(indent, title);
        foreach (string line in rules.Trim().Split('\n'))
            Line(indent + "   ", line.TrimEnd().Replace("\t", "  ", StringComparison.Ordinal));
    }

    private void AddTemplatedPolicies(IReadOnlyList<AclTemplatedPolicy>? policies, string indent)
    {
        if (policies is { Count: > 0 }) Line(indent, "Templated Policies:");
        foreach (AclTemplatedPolicy policy in policies ?? [])
        {
            Line(indent + "   ", policy.TemplateName);
            if (policy.Variable.Length > 0) Line(indent + "      Name: ", policy.Variable);
            Line(indent + "      Datacenters: ", policy.Datacenters is { Count: > 0 } some ? string.Join(", ", some) : "all");
        }
    }

    private void AddPolicy(AclPolicy policy, string indent)
    {
        Line(indent + "Description:  ", policy.Description);
        Line(indent + "Datacenters:  ", string.Join(", ", policy.Datacenters ?? []));
        AddMeta(indent, 14, policy.Hash, policy.CreateIndex, policy.ModifyIndex);
    }

    private void AddRole(AclRole role, string indent)
    {
        Line(indent + "Description:  ", role.Description);
        AddMeta(indent, 14, role.Hash, role.CreateIndex, role.ModifyIndex);
        AddLinks("Policies", role.Policies, indent);
        AddIdentities(role.ServiceIdentities, role.NodeIdentities, indent);
        AddTemplatedPolicies(role.TemplatedPolicies, indent);
    }

    private void AddMeta(string indent, int width, byte[]? hash, ulong created, ulong modified)
    {
        if (!meta) return;
        Line(indent + "Hash:".PadRight(width), Convert.ToHexStringLower(hash ?? []));
        AddIndexes(indent, width, created, modified);
    }

    private void AddIndexes(string indent, int width, ulong created, ulong modified)
    {
        Line(indent + "Create Index:".PadRight(width), created.ToString(CultureInfo.InvariantCulture));
        Line(indent + "Modify Index:".PadRight(width), modified.ToString(CultureInfo.InvariantCulture));
    }

    private void AddLinks(string title, IReadOnlyList<AclLink>? links, string indent)
    {
        if (links is not { Count: > 0 }) return;
        _text.Append(indent).Append(title).Append(":\n");
        foreach (AclLink link in links) Line(indent + "   ", $"{link.Id} - {link.Name}");
    }

    private void AddIdentities(IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes, string indent)
    {
        if (services is { Count: > 0 }) _text.Append(indent).Append("Service Identities:\n");
        foreach (AclServiceIdentity service in services ?? [])
        {
            string datacenters = service.Datacenters is { Count: > 0 } some ? string.Join(", ", some) : "all";
            Line(indent + "   ", $"{service.ServiceName} (Datacenters: {datacenters})");
        }

        if (nodes is { Count: > 0 }) _text.Append(indent).Append("Node Identities:\n");
        foreach (AclNodeIdentity node in nodes ?? []) Line(indent + "   ", $"{node.NodeName} (Datacenter: {node.Datacenter})");
    }

    private void Line(string label, string value) => _text.Append(label).Append(TerminalText.Escape(value)).Append('\n');

    /// <summary>Formats a time as Go does: <c>2026-11-23 03:06:48.242606965 +0000 UTC</c>.</summary>
    public static string Time(GoTime time)
    {
        string text = time.ToString().Replace('T', ' ');
        if (text.EndsWith('Z')) return text[..^1] + " +0000 UTC";
        string zone = text[^6..].Replace(":", "", StringComparison.Ordinal);
        return $"{text[..^6]} {zone} {zone}";
    }
}
