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
    /// <summary>The maximum <see cref="Size"/>. It allows, for example, 3,000 alternatives of 63 characters.</summary>
    public const int MaxSize = 200_000;

    /// <summary>The maximum nesting depth of groups.</summary>
    public const int MaxDepth = 200;

    private static readonly PatternCache s_cache = new();

    /// <summary>Compiled on first match: parsing is linear in the pattern length, but a short pattern can have a large program.</summary>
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

    /// <param name="error">The complete error message for a filter expression.</param>
    public static bool TryCompile(string pattern, out GoRegex? regex, out string error)
    {
        if (TryParse(pattern, out regex, out error, out bool exceedsLimit)) return true;
        error = $"Failed to compile regular expression{(exceedsLimit ? "" : " " + GoText.Quote(pattern))}: {error}";
        return false;
    }

    /// <param name="error">The parse error.</param>
    public static bool TryParse(string pattern, out GoRegex? regex, out string error) => TryParse(pattern, out regex, out error, out _);

    /// <param name="exceedsLimit">True if the error is caused by a limit that Go does not have, rather than by syntax.</param>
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

    /// <summary>Matches without a budget. Use only for short inputs.</summary>
    public bool IsMatch(string text) => RegexMatcher.IsMatch(_program.Value, text, budget: null);

    public bool IsMatch(string text, IMatchBudget budget) => RegexMatcher.IsMatch(_program.Value, text, budget);

    /// <summary>Finds the leftmost match.</summary>
    /// <returns>The range of the match, then of each group (empty if the group did not participate). Null if there is no match.</returns>
    public Range[]? Match(string text, IMatchBudget? budget = null) => RegexMatcher.Match(_program.Value, text, budget);
}
