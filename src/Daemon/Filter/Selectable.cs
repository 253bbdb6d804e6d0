using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Filter;

/// <summary>A value type that filter expressions can select. Compiles a match on that type into a predicate.</summary>
internal abstract class Selectable<T>
{
    /// <summary>Binds a match to this value type.</summary>
    /// <param name="depth">The number of selector segments consumed to reach this value.</param>
    /// <param name="error">The error message if binding fails, worded as in Consul.</param>
    /// <returns>The predicate, or null on error.</returns>
    public abstract Predicate<T>? Bind(FilterMatch match, int depth, out string error);

    protected static Predicate<T>? UnknownSelector(FilterMatch match, int depth, out string error)
    {
        error = $"Selector \"{string.Join('.', match.Selector.Take(depth + 1))}\" is not valid";
        return null;
    }

    protected static Predicate<T>? WrongOperator(FilterMatch match, out string error)
    {
        error = $"Invalid match operator \"{match.Operator.Text()}\" for selector \"{match.SelectorText}\"";
        return null;
    }
}

/// <summary>A value without fields.</summary>
internal abstract class ScalarSelectable<T> : Selectable<T>
{
    public sealed override Predicate<T>? Bind(FilterMatch match, int depth, out string error) =>
        depth < match.Selector.Count ? UnknownSelector(match, depth, out error) : BindValue(match, out error);

    protected abstract Predicate<T>? BindValue(FilterMatch match, out string error);
}

internal sealed class StringSelectable : ScalarSelectable<string>
{
    public static readonly StringSelectable Instance = new();

    /// <summary>Start positions that a substring search tries between two charges to the budget.</summary>
    private const int SearchWindow = 1024;

    protected override Predicate<string>? BindValue(FilterMatch match, out string error)
    {
        error = "";
        string value = match.Value;
        FilterBudget budget = match.Budget;
        switch (match.Operator)
        {
            case FilterOperator.Equal: return text => text == value;
            case FilterOperator.NotEqual: return text => text != value;
            case FilterOperator.In: return text => Contains(text, value, budget);
            case FilterOperator.NotIn: return text => !Contains(text, value, budget);
            case FilterOperator.IsEmpty or FilterOperator.IsNotEmpty: return WrongOperator(match, out error);
        }

        if (!GoRegex.TryCompile(value, out GoRegex? regex, out error)) return null;
        if (!budget.TryAddPattern(regex!))
        {
            error = $"Regular expressions are too large together: the limit is {GoRegex.MaxSize} characters, counting repetitions";
            return null;
        }

        bool expected = match.Operator == FilterOperator.Matches;
        return text => budget.IsMatch(regex!, text) == expected;
    }

    /// <summary>Searches in windows, because a search can take the product of both lengths and must remain interruptible.</summary>
    private static bool Contains(ReadOnlySpan<char> text, string value, FilterBudget budget)
    {
        for (; text.Length > SearchWindow + value.Length; text = text[SearchWindow..])
        {
            if (text[..(SearchWindow + value.Length)].Contains(value, StringComparison.Ordinal)) return true;
            budget.Charge(SearchWindow + value.Length);
        }

        budget.Charge(text.Length);
        return text.Contains(value, StringComparison.Ordinal);
    }
}

internal delegate bool Coercion<T>(string text, out T value, out string error);

/// <summary>An integer or boolean, compared for equality with the match value after converting it to that type.</summary>
internal sealed class CoercedSelectable<T>(Coercion<T> coerce) : ScalarSelectable<T>
    where T : IEquatable<T>
{
    protected override Predicate<T>? BindValue(FilterMatch match, out string error)
    {
        if (match.Operator is not (FilterOperator.Equal or FilterOperator.NotEqual)) return WrongOperator(match, out error);
        if (!coerce(match.Value, out T wanted, out error))
        {
            error = $"Failed to coerce value {GoText.Quote(match.Value)} for selector \"{match.SelectorText}\": {error}";
            return null;
        }

        return match.Operator == FilterOperator.Equal ? value => value.Equals(wanted) : value => !value.Equals(wanted);
    }
}
