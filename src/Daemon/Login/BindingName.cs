using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login;

/// <summary>
/// Interpolates a binding rule's <c>BindName</c> template. Variables such as <c>${value.name}</c> are replaced by their lower-cased values.
/// <c>$${</c> is the escape for a literal <c>${</c>.
/// </summary>
internal static class BindingName
{
    public const string Service = "service";
    public const string Node = "node";
    public const string Role = "role";

    /// <summary>The most characters that variables may add to a template.</summary>
    public const int MaxGrowth = 64 * 1024;

    /// <summary>Interpolates the template. On failure, returns null and sets the error message.</summary>
    public static string? Compute(string template, SortedMap<string> variables, out string error)
    {
        error = "";
        if (!template.Contains("${", StringComparison.Ordinal)) return template;
        var name = new StringBuilder();
        for (int at = 0; at < template.Length;)
        {
            if (template.AsSpan(at).StartsWith("$${"))
            {
                name.Append("${");
                at += 3;
            }
            else if (!template.AsSpan(at).StartsWith("${"))
            {
                name.Append(template[at++]);
            }
            else
            {
                int begin = SkipBlanks(template, at + 2);
                int end = begin;
                while (end < template.Length && (char.IsLetterOrDigit(template[end]) || template[end] is '_' or '-' or '.')) end++;
                at = SkipBlanks(template, end);
                if (end == begin) error = Expected("expression", template, begin);
                else if (at >= template.Length || template[at] != '}') error = Expected("\"}\"", template, at);
                else if (!variables.TryGetValue(template[begin..end], out string? value))
                    error = $"{FormatPosition(template, begin)}: unknown variable accessed: {template[begin..end]}";
                else if (name.Length + value.Length > template.Length + MaxGrowth)
                    error = $"template expansion is too large: the limit is {MaxGrowth} characters";
                else name.Append(value.ToLowerInvariant());
                if (error.Length > 0) return null;
                at++;
            }
        }

        return name.ToString();
    }

    /// <summary>Returns whether the name is valid for the bind type.</summary>
    public static bool IsValid(string type, string name) => type switch
    {
        Service or Node => AclNames.IsIdentityName(name),
        Role => AclNames.IsRoleName(name),
        AclBindingRule.PolicyType => AclNames.IsPolicyName(name),
        AclBindingRule.TemplatedPolicyType => AclTemplate.Find(name) is not null,
        _ => false,
    };

    /// <summary>Interpolates the variables of a rule's templated policy. On failure, returns null and sets the error message.</summary>
    /// <param name="template">The rule's computed bind name.</param>
    public static AclTemplatedPolicy? ComputeTemplatedPolicy(
        AclBindingRule rule, string template, SortedMap<string> variables, out string error)
    {
        if (Compute(rule.BindVars?.Name ?? "", variables, out error) is not { } variable) return null;
        var policy = AclTemplatedPolicy.Create(template, variable);
        error = TemplatedPolicyRules.Check(policy) ?? "";
        return error.Length == 0 ? policy : null;
    }

    private static int SkipBlanks(string text, int at)
    {
        while (at < text.Length && char.IsWhiteSpace(text[at])) at++;
        return at;
    }

    private static string Expected(string what, string text, int at) =>
        $"parse error at {FormatPosition(text, at)}: expected {what} but found "
        + (at < text.Length ? GoText.Quote(text[at].ToString()) : "end of string");

    private static string FormatPosition(string text, int at)
    {
        ReadOnlySpan<char> before = text.AsSpan(0, at);
        return $"{1 + before.Count('\n')}:{at - before.LastIndexOf('\n')}";
    }
}
