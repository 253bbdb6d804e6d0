namespace Consul.Fast.Net.GoCompat;

/// <summary>
/// A regular expression with the syntax and semantics of Go's <c>regexp</c> package. Thread safe.
/// </summary>
/// <remarks>
/// Patterns come from untrusted callers, so this does not use .NET's engines. The backtracking engine takes exponential time. The
/// non-backtracking engine builds automaton states without a memory bound and cannot be interrupted while it does. Here, compiling is
/// linear in <see cref="Size"/>, and matching takes at most that many steps per character, each charged to an <see cref="IMatchBudget"/>.
/// </remarks>
public sealed class GoRegex
{
    /// <summary>The largest <see cref="Size"/>. It allows, for example, 3,000 alternatives of 63 characters.</summary>
    public const int MaxSize = 200_000;

    /// <summary>The deepest nesting of groups.</summary>
    public const int MaxDepth = 200;

    private static readonly PatternCache s_cache = new();

    /// <summary>Compiled at the first match: parsing is linear in the pattern, but a short pattern can have a large program.</summary>
    private readonly Lazy<RegexProgram> _program;

    private GoRegex(RegexGroup root, int groups, int size)
    {
        Size = size;
        _program = new(() => RegexCompiler.Compile(root, groups, size), LazyThreadSafetyMode.PublicationOnly);
    }

    /// <summary>False while the next match still has to compile the pattern, in time proportional to <see cref="Size"/>.</summary>
    public bool IsCompiled => _program.IsValueCreated;

    /// <summary>The number of characters, class ranges and operators after counted repetitions are expanded.</summary>
    public int Size { get; }

    /// <param name="error">Complete error text of a filter.</param>
    public static bool TryCompile(string pattern, out GoRegex? regex, out string error)
    {
        if (TryParse(pattern, out regex, out error, out bool exceedsLimit)) return true;
        error = $"Failed to compile regular expression{(exceedsLimit ? "" : " " + GoText.Quote(pattern))}: {error}";
        return false;
    }

    /// <param name="error">What is wrong with the pattern.</param>
    public static bool TryParse(string pattern, out GoRegex? regex, out string error) => TryParse(pattern, out regex, out error, out _);

    /// <param name="exceedsLimit">The error is about a limit that Go does not have, not about syntax.</param>
    public static bool TryParse(string pattern, out GoRegex? regex, out string error, out bool exceedsLimit)
    {
        (error, exceedsLimit) = ("", false);
        regex = s_cache.Find(pattern);
        if (regex is not null) return true;
        var parser = new GoRegexParser(pattern);
        if (parser.Parse() is not { } root)
        {
            (error, exceedsLimit) = ($"error parsing regexp: {parser.Error}", parser.ExceedsLimit);
            return false;
        }

        regex = new GoRegex(root, parser.Groups, parser.Size);
        s_cache.Add(pattern, regex);
        return true;
    }

    /// <summary>Matches without a budget, for short texts.</summary>
    public bool IsMatch(string text) => RegexMatcher.IsMatch(_program.Value, text, budget: null);

    public bool IsMatch(string text, IMatchBudget budget) => RegexMatcher.IsMatch(_program.Value, text, budget);

    /// <summary>Finds the leftmost match.</summary>
    /// <returns>The range of the match, then of each group; an empty range for a group that took no part. Null without a match.</returns>
    public Range[]? Match(string text, IMatchBudget? budget = null) => RegexMatcher.Match(_program.Value, text, budget);
}
