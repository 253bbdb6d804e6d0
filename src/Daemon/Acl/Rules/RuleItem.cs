namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>One item of a rules text: <c>key "a" { … }</c> has two keys.</summary>
internal readonly record struct RuleItem(IReadOnlyList<string> Keys, RuleValue Value, string Place);

/// <summary>A value of a rules text.</summary>
/// <param name="Place">Line and column, or <c>-</c> where texts have no places.</param>
internal abstract record RuleValue(string Place)
{
    public const string NoPlace = "-";
}

/// <summary>A text, or a number as it was written.</summary>
internal sealed record RuleText(string Place, string Text) : RuleValue(Place);

/// <summary>A truth value, which nothing in the language wants.</summary>
internal sealed record RuleFlag(string Place) : RuleValue(Place);

internal sealed record RuleBlock(string Place, IReadOnlyList<RuleItem> Items) : RuleValue(Place);

internal sealed record RuleList(string Place, IReadOnlyList<RuleValue> Values) : RuleValue(Place);

/// <summary>A text that is no set of rules; the message is what the caller gets.</summary>
internal sealed class RulesException(string message) : Exception(message)
{
    private const string Prefix = "Failed to parse ACL rules: ";

    public static RulesException At(string place, string reason) => new($"{Prefix}At {place}: {reason}");

    public static RulesException Of(string reason) => new(Prefix + reason);
}
