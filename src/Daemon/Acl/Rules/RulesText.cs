namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>Parses the syntax of ACL rules without interpreting them.</summary>
internal static class RulesText
{
    /// <summary>Deeper nesting is rejected before it can overflow the stack.</summary>
    public const int MaxDepth = 64;

    /// <exception cref="RulesException">The text is neither HCL nor JSON.</exception>
    public static IReadOnlyList<RuleItem> Read(string text) => Read(text, out _);

    /// <inheritdoc cref="Read(string)"/>
    /// <param name="hasTrailingText">True if a JSON object is followed by text that was not parsed.</param>
    public static IReadOnlyList<RuleItem> Read(string text, out bool hasTrailingText)
    {
        hasTrailingText = false;
        return text.AsSpan().TrimStart().StartsWith('{') ? RulesJson.Read(text, out hasTrailingText) : new RulesHcl(text).Read();
    }
}
