namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>One item in parsed ACL rules. For example, <c>key "a" { … }</c> is an item with two keys.</summary>
internal readonly record struct RuleItem(IReadOnlyList<string> Keys, RuleValue Value, string Position);

/// <summary>A value in parsed ACL rules.</summary>
/// <param name="Position">Line and column, or <c>-</c> if the format has no positions.</param>
internal abstract record RuleValue(string Position)
{
    public const string NoPosition = "-";
}

/// <summary>A string or number literal.</summary>
internal sealed record RuleText(string Position, string Text) : RuleValue(Position);

/// <summary>A boolean, which no rule accepts.</summary>
internal sealed record RuleFlag(string Position) : RuleValue(Position);

internal sealed record RuleBlock(string Position, IReadOnlyList<RuleItem> Items) : RuleValue(Position);

internal sealed record RuleList(string Position, IReadOnlyList<RuleValue> Values) : RuleValue(Position);

/// <summary>Thrown for invalid ACL rules. The message is returned to the client.</summary>
internal sealed class RulesException(string message) : Exception(message)
{
    private const string Prefix = "Failed to parse ACL rules: ";

    public static RulesException At(string position, string reason) => new($"{Prefix}At {position}: {reason}");

    public static RulesException Create(string reason) => new(Prefix + reason);
}
