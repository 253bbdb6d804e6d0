using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>The flags that describe a binding rule.</summary>
internal sealed class BindingRuleFlags(FlagSet flags)
{
    private readonly Flag<string> _description = flags.String("description", "A note on what the rule is for.");
    private readonly Flag<string> _selector = flags.String(
        "selector", "Expression that a user's identity attributes must match. If empty, all users match.");
    private readonly Flag<string> _type = flags.String(
        "bind-type", "The type of binding to create: `service|node|role|policy|templated-policy`", "service");
    private readonly Flag<string> _name = flags.String(
        "bind-name", "Name of the object to bind. May interpolate identity attributes, such as ${value.name}.");
    private readonly Flag<SortedDictionary<string, string>> _variables = flags.Map(
        "bind-vars", "The variable of a templated policy, formatted as `name=value`. May interpolate identity attributes.");
    private readonly Flag<SortedDictionary<string, string>> _variablesAlias = flags.Map(
        "bind-var", "Alias for -bind-vars, as `name=value`.");

    public string Type => _type.Value;

    /// <summary>An error message for the first missing required flag, or null if none is missing.</summary>
    public string? Missing => _type.Value.Length == 0 ? "Missing required '-bind-type' flag"
        : _name.Value.Length == 0 ? "Missing required '-bind-name' flag" : null;

    /// <summary>An error message for the first unknown variable, or null.</summary>
    public string? Invalid => Variables.Where(static pair => !pair.Key.Equals("name", StringComparison.OrdinalIgnoreCase))
        .Select(static pair => $"Unknown variable in -bind-vars: {GoText.Quote(pair.Key)}; use name=VALUE").FirstOrDefault();

    private IEnumerable<KeyValuePair<string, string>> Variables => _variables.Value.Concat(_variablesAlias.Value);

    /// <summary>Applies the specified flags to a binding rule.</summary>
    public AclBindingRule Apply(AclBindingRule present)
    {
        AclBindingRule rule = ApplyTexts(present);
        if (Variables.LastOrDefault().Value is { } name) return rule with { BindVars = new AclTemplateVariables { Name = name } };
        return rule.BindType == AclBindingRule.TemplatedPolicyType ? rule : rule with { BindVars = null };
    }

    private AclBindingRule ApplyTexts(AclBindingRule present) => present with
    {
        Description = _description.Value.Length > 0 ? _description.Value : present.Description,
        BindType = _type is { IsSet: true, Value.Length: > 0 } ? _type.Value : present.BindType,
        BindName = _name.Value.Length > 0 ? _name.Value : present.BindName,
        // An empty selector is valid.
        Selector = _selector.IsSet ? _selector.Value : present.Selector,
    };
}
