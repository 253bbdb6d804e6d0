namespace Consul.Fast.Daemon.Filter;

/// <summary>A parsed filter expression, not yet bound to a record type.</summary>
internal abstract record FilterNode;

/// <summary>A disjunction. Operands are evaluated in source order, with short-circuiting.</summary>
internal sealed record FilterOr(IReadOnlyList<FilterNode> Operands) : FilterNode;

internal sealed record FilterAnd(IReadOnlyList<FilterNode> Operands) : FilterNode;

internal sealed record FilterNot(FilterNode Operand) : FilterNode;

/// <param name="Selector">The segments of the field path.</param>
/// <param name="Value">Raw text to compare with; empty for operators that take none.</param>
internal sealed record FilterMatch(IReadOnlyList<string> Selector, FilterOperator Operator, string Value) : FilterNode
{
    /// <summary>Shared by all terms of the filter. Set when the filter is bound.</summary>
    public FilterBudget Budget { get; init; } = null!;

    public string SelectorText => string.Join('.', Selector);
}

internal enum FilterOperator
{
    Equal,
    NotEqual,
    In,
    NotIn,
    IsEmpty,
    IsNotEmpty,
    Matches,
    NotMatches,
}

internal static class FilterOperators
{
    /// <summary>Returns the operator's name for error messages.</summary>
    public static string Text(this FilterOperator op) => op switch
    {
        FilterOperator.Equal => "Equal",
        FilterOperator.NotEqual => "Not Equal",
        FilterOperator.In => "In",
        FilterOperator.NotIn => "Not In",
        FilterOperator.IsEmpty => "Is Empty",
        FilterOperator.IsNotEmpty => "Is Not Empty",
        FilterOperator.Matches => "Matches",
        _ => "Not Matches",
    };
}
