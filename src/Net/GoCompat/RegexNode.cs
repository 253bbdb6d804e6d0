namespace Consul.Fast.Net.GoCompat;

/// <summary>A node of a parsed regular expression.</summary>
internal abstract record RegexNode
{
    public virtual bool MatchesEmpty => false;
}

/// <param name="Rune">The code point; its <see cref="CaseFolding.Fold"/> form if case is ignored.</param>
internal sealed record RegexLiteral(int Rune, bool IgnoreCase) : RegexNode;

internal sealed record RegexSet(GoRegexClass Class, bool IgnoreCase) : RegexNode;

internal sealed record RegexAnchor(RegexAssertion Assertion) : RegexNode
{
    public override bool MatchesEmpty => true;
}

/// <param name="Max">-1 for no upper bound.</param>
internal sealed record RegexRepeat(RegexNode Operand, int Min, int Max, bool IsLazy) : RegexNode
{
    public override bool MatchesEmpty { get; } = Min == 0 || Operand.MatchesEmpty;
}

/// <param name="Branches">The alternatives in order of preference, each a sequence.</param>
/// <param name="Capture">The group number, 0 for the whole pattern, or -1 if the group does not capture.</param>
internal sealed record RegexGroup(List<List<RegexNode>> Branches, int Capture) : RegexNode
{
    private bool _matchesEmpty;

    public override bool MatchesEmpty => _matchesEmpty;

    /// <summary>Called once the branches are complete.</summary>
    public void Close() => _matchesEmpty = Branches.Exists(static branch => branch.TrueForAll(static node => node.MatchesEmpty));
}

/// <summary>A condition on a position in the text.</summary>
internal enum RegexAssertion
{
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordBoundary,
    NoWordBoundary,
}
