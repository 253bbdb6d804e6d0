namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>One item in parsed ACL rules. For example, <c>key "a" { … }</c> is an item with two keys.</summary>
internal readonly record struct RuleItem(IReadOnlyList<string> Keys, RuleValue Value, string Place);

/// <summary>A value in parsed ACL rules.</summary>
/// <param name="Place">Line and column, or <c>-</c> if the format has no positions.</param>
internal abstract record RuleValue(string Place)
{
    public const string NoPlace = "-";
}

/// <summary>A string or number literal.</summary>
internal sealed record RuleText(string Place, string Text) : RuleValue(Place);

/// <summary>A boolean, which no rule accepts.</summary>
internal sealed record RuleFlag(string Place) : RuleValue(Place);

internal sealed record RuleBlock(string Place, IReadOnlyList<RuleItem> Items) : RuleValue(Place);

internal sealed record RuleList(string Place, IReadOnlyList<RuleValue> Values) : RuleValue(Place);

/// <summary>Thrown for invalid ACL rules. The message is returned to the client.</summary>
internal sealed class RulesException(string message) : Exception(message)
{
    private const string Prefix = "Failed to parse ACL rules: ";

    public static RulesException At(string place, string reason) => new($"{Prefix}At {place}: {reason}");

    public static RulesException Of(string reason) => new(Prefix + reason);
}
