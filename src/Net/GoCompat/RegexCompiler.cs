namespace Consul.Fast.Net.GoCompat;

/// <summary>
/// Compiles a parsed expression back to front: each method takes the instruction that follows and returns the first one it emitted.
/// </summary>
/// <param name="size">Bounds the number of instructions, except for the three that every program has.</param>
internal sealed class RegexCompiler(int size)
{
    /// <summary>Bounds the recursion of prefix sharing. Deeper alternatives are compiled one by one.</summary>
    private const int MaxPrefixDepth = 32;

    private readonly List<RegexInstruction> _instructions = new(size + 3);
    private readonly List<GoRegexClass> _classes = [];
    private int _prefixDepth;

    public static RegexProgram Compile(RegexGroup root, int groups, int size)
    {
        var compiler = new RegexCompiler(size);
        int start = compiler.Emit(root, compiler.Add(RegexOp.Match, 0, 0));
        return new RegexProgram([.. compiler._instructions], [.. compiler._classes], start, groups);
    }

    private int Emit(RegexNode node, int next)
    {
        switch (node)
        {
            case RegexLiteral literal:
                return Add(literal.IgnoreCase ? RegexOp.FoldedLiteral : RegexOp.Literal, literal.Rune, next);
            case RegexSet set:
                _classes.Add(set.Class);
                return Add(set.IgnoreCase ? RegexOp.FoldedSet : RegexOp.Set, _classes.Count - 1, next);
            case RegexAnchor anchor:
                return Add(RegexOp.Assert, (int)anchor.Assertion, next);
            case RegexRepeat repeat:
                return EmitRepeat(repeat, next);
            default:
                var group = (RegexGroup)node;
                if (group.Capture < 0) return EmitBranches(group.Branches, 0, next);
                int end = Add(RegexOp.Save, (2 * group.Capture) + 1, next);
                return Add(RegexOp.Save, 2 * group.Capture, EmitBranches(group.Branches, 0, end));
        }
    }

    private int EmitRepeat(RegexRepeat repeat, int next)
    {
        int first = next;
        int required = repeat.Min;
        if (repeat.Max < 0)
        {
            int loop = Add(RegexOp.Split, 0, 0);
            int body = Emit(repeat.Operand, loop);
            _instructions[loop] = CreateSplit(body, next, repeat.IsLazy);
            // As in Go, "x*" is compiled as "(x+)?" if x can match the empty string. This gives an empty iteration its priority.
            first = required-- > 0 ? body : repeat.Operand.MatchesEmpty ? Add(_instructions[loop]) : loop;
        }

        for (int i = repeat.Min; i < repeat.Max; i++) first = Add(CreateSplit(Emit(repeat.Operand, first), next, repeat.IsLazy));
        for (int i = 0; i < required; i++) first = Emit(repeat.Operand, first);
        return first;
    }

    /// <summary>
    /// Emits alternatives from <paramref name="offset"/> on. Adjacent ones that continue with literals form a trie, so that a list of
    /// a thousand names costs little more to match than one name. This keeps their priority: different literals exclude each other.
    /// </summary>
    private int EmitBranches(List<List<RegexNode>> branches, int offset, int next)
    {
        if (branches.Count == 1) return EmitSequence(branches[0], offset, branches[0].Count, next);
        List<int> entries = [];
        for (int i = 0; i < branches.Count;)
        {
            if (_prefixDepth == MaxPrefixDepth || GetLiteral(branches[i], offset) is not { } literal)
            {
                entries.Add(EmitSequence(branches[i], offset, branches[i++].Count, next));
                continue;
            }

            OrderedDictionary<int, List<List<RegexNode>>> byRune = [];
            for (; i < branches.Count && GetLiteral(branches[i], offset) is { } other && other.IgnoreCase == literal.IgnoreCase; i++)
            {
                if (!byRune.TryGetValue(other.Rune, out List<List<RegexNode>>? sharing)) byRune.Add(other.Rune, sharing = []);
                sharing.Add(branches[i]);
            }

            foreach (List<List<RegexNode>> sharing in byRune.Values) entries.Add(EmitSharedPrefix(sharing, offset, next));
        }

        int first = entries[^1];
        for (int i = entries.Count - 2; i >= 0; i--) first = Add(CreateSplit(entries[i], first, isLazy: false));
        return first;
    }

    private int EmitSharedPrefix(List<List<RegexNode>> branches, int offset, int next)
    {
        int end = offset + 1;
        while (GetLiteral(branches[0], end) is { } literal && branches.TrueForAll(branch => literal == GetLiteral(branch, end))) end++;
        _prefixDepth++;
        int rest = EmitBranches(branches, end, next);
        _prefixDepth--;
        return EmitSequence(branches[0], offset, end, rest);
    }

    private int EmitSequence(List<RegexNode> nodes, int start, int end, int next)
    {
        for (int i = end - 1; i >= start; i--) next = Emit(nodes[i], next);
        return next;
    }

    private static RegexLiteral? GetLiteral(List<RegexNode> branch, int offset) =>
        offset < branch.Count ? branch[offset] as RegexLiteral : null;

    private static RegexInstruction CreateSplit(int body, int exit, bool isLazy) =>
        isLazy ? new(RegexOp.Split, body, exit) : new(RegexOp.Split, exit, body);

    private int Add(RegexOp op, int argument, int next) => Add(new RegexInstruction(op, argument, next));

    private int Add(RegexInstruction instruction)
    {
        _instructions.Add(instruction);
        return _instructions.Count - 1;
    }
}
