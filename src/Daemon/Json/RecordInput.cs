using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>
/// Decodes records and definitions from the JSON used by the HTTP API and by persisted files. Pass these methods to
/// <see cref="JsonFields.Nested"/>, or call <see cref="JsonFields.Finish"/> afterwards to get any error.
/// </summary>
[JsonReaders(
    typeof(Node), typeof(NodeService), typeof(HealthCheck), typeof(ServiceDefinition), typeof(PreparedQuery), typeof(AclToken),
    typeof(AclPolicy), typeof(AclRole), typeof(LegacyAcl), typeof(AccessCheck), typeof(AclTemplateVariables),
    typeof(AclAuthMethod), typeof(AclBindingRule), typeof(LoginParameters), typeof(CAConfiguration), typeof(IntentionPermission),
    typeof(AutoConfigResponse), typeof(ManualVirtualIpsRequest), typeof(PeeringGenerateTokenRequest),
    typeof(PeeringEstablishRequest), typeof(PeeringToken))]
internal static partial class RecordInput
{
    /// <summary>
    /// Decodes a check. <c>ID</c> takes precedence over <c>CheckID</c>. Instead of failing the whole registration, the legacy <c>Script</c>
    /// field is converted to a shell command, which the script check settings then allow or reject.
    /// </summary>
    public static CheckType CheckType(JsonFields fields)
    {
        string id = fields.Named("types.CheckID", "ID");
        string script = fields.String("Script");
        CheckType check = CheckTypeFields(fields);
        if (fields.Has("ID")) check = check with { CheckId = id };
        return check.ScriptArgs is null && script.Length > 0 ? check with { ScriptArgs = [.. PlatformShell.Command(script)] } : check;
    }

    /// <summary>Decodes a catalog service. The agent fills in its port, because an older server drops the named ports.</summary>
    public static NodeService NodeService(JsonFields fields) => NodeServiceFields(fields).WithDefaultPort();

    /// <summary>Decodes a binding rule. Empty variables are dropped, so that they do not raise the rule's state level.</summary>
    public static AclBindingRule AclBindingRule(JsonFields fields)
    {
        AclBindingRule rule = AclBindingRuleFields(fields);
        return rule.BindVars is { Name.Length: 0 } ? rule with { BindVars = null } : rule;
    }

    /// <summary>Decodes a token. A zero expiration time means that the token never expires.</summary>
    public static AclToken AclToken(JsonFields fields)
    {
        AclToken token = AclTokenFields(fields);
        return token.Expires ? token : token with { ExpirationTime = null };
    }
}
