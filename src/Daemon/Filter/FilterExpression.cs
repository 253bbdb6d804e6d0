namespace Consul.Fast.Daemon.Filter;

/// <summary>A filter expression: parsed once, then bound to a record type.</summary>
/// <remarks>
/// A bound predicate belongs to one request and throws <see cref="FilterTimeoutException"/> when it exceeds its
/// <see cref="FilterBudget"/>. Evaluate it through <see cref="FilterRunner"/>.
/// </remarks>
internal sealed class FilterExpression
{
    /// <summary>The maximum expression length in characters.</summary>
    public const int MaxLength = 256 * 1024;

    public const int MaxTerms = 4096;

    private const string ErrorPrefix = "Failed to create boolean expression evaluator: ";

    private readonly FilterNode _root;

    private FilterExpression(FilterNode root) => _root = root;

    /// <summary>Whether an RPC failed because <see cref="TryCompile"/>, or its counterpart in Consul, rejected the filter.</summary>
    public static bool IsCompileError(string error) => error.Contains(ErrorPrefix, StringComparison.Ordinal);

    /// <summary>Parses and binds in one step. Everything except the agent's local lists uses this method.</summary>
    /// <param name="test">Null for the empty expression, which matches everything.</param>
    /// <param name="error">The complete error message.</param>
    public static bool TryCompile<T>(string text, Selectable<T> selectors, out Predicate<T>? test, out string error)
    {
        test = null;
        if (!TryParse(text, out FilterExpression? expression, out error)) return false;
        if (expression is null || expression.TryBind(selectors, out test, out error)) return true;
        error = ErrorPrefix + error;
        return false;
    }

    /// <summary>
    /// Parses and binds a selector of a binding rule or of <c>auto_config</c>. Errors have no prefix. Length and term count are not
    /// limited, because operators write these selectors and stored ones must keep working.
    /// </summary>
    public static bool TryCompileSelector<T>(string text, Selectable<T> selectors, out Predicate<T>? test, out string error)
    {
        test = null;
        error = "";
        if (text.Length == 0) return true;
        return FilterParser.TryParse(text, out FilterNode? root, out error)
            && new FilterExpression(root!).TryBind(selectors, out test, out error);
    }

    /// <param name="expression">Null if the text is empty.</param>
    /// <param name="error">The complete error message.</param>
    public static bool TryParse(string text, out FilterExpression? expression, out string error)
    {
        expression = null;
        error = "";
        if (text.Length == 0) return true;
        if (text.Length > MaxLength)
        {
            error = $"Filter is too long: the limit is {MaxLength} characters";
        }
        else if (FilterParser.TryParse(text, out FilterNode? root, out error))
        {
            if (CountTerms(root!) > MaxTerms) error = $"Filter has too many terms: the limit is {MaxTerms}";
            else expression = new FilterExpression(root!);
        }

        if (expression is null) error = ErrorPrefix + error;
        return expression is not null;
    }

    /// <param name="error">The error message without a prefix, as the agent's local list endpoints report it.</param>
    public bool TryBind<T>(Selectable<T> selectors, out Predicate<T>? test, out string error)
    {
        var budget = new FilterBudget();
        test = Bind(_root, selectors, budget, out error) is { } bound ? record => budget.Evaluate(bound, record) : null;
        return test is not null;
    }

    private static int CountTerms(FilterNode node) => node switch
    {
        FilterNot not => CountTerms(not.Operand),
        FilterAnd and => and.Operands.Sum(CountTerms),
        FilterOr or => or.Operands.Sum(CountTerms),
        _ => 1,
    };

    private static Predicate<T>? Bind<T>(FilterNode node, Selectable<T> selectors, FilterBudget budget, out string error)
    {
        switch (node)
        {
            case FilterMatch match:
                return selectors.Bind(match with { Budget = budget }, 0, out error);
            case FilterNot not:
                return Bind(not.Operand, selectors, budget, out error) is { } operand ? record => !operand(record) : null;
            case FilterAnd and:
                return BindAll(and.Operands, selectors, budget, out error) is { } all ? record => !AnyGives(false, all, record) : null;
            default:
                return BindAll(((FilterOr)node).Operands, selectors, budget, out error) is { } any
                    ? record => AnyGives(true, any, record) : null;
        }
    }

    private static bool AnyGives<T>(bool result, Predicate<T>[] tests, T record)
    {
        foreach (Predicate<T> test in tests)
        {
            if (test(record) == result) return true;
        }

        return false;
    }

    private static Predicate<T>[]? BindAll<T>(
        IReadOnlyList<FilterNode> nodes, Selectable<T> selectors, FilterBudget budget, out string error)
    {
        error = "";
        var tests = new Predicate<T>[nodes.Count];
        for (int i = 0; i < tests.Length; i++)
        {
            if (Bind(nodes[i], selectors, budget, out error) is not { } test) return null;
            tests[i] = test;
        }

        return tests;
    }
}
