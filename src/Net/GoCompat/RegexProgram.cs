using System.Buffers;

namespace Consul.Fast.Net.GoCompat;

internal enum RegexOp : byte
{
    /// <summary>Consumes the code point in the argument.</summary>
    Literal,
    FoldedLiteral,

    /// <summary>Consumes a member of the class whose index is the argument.</summary>
    Set,
    FoldedSet,
    Match,

    /// <summary>Continues at the next instruction and, with lower priority, at the argument.</summary>
    Split,

    /// <summary>Records the position in the capture slot that is the argument.</summary>
    Save,
    Assert,
}

internal readonly record struct RegexInstruction(RegexOp Op, int Argument, int Next);

/// <summary>A compiled regular expression: a Thompson NFA. Immutable.</summary>
internal sealed class RegexProgram
{
    /// <param name="groups">The number of capture groups, including group 0.</param>
    public RegexProgram(RegexInstruction[] instructions, GoRegexClass[] classes, int start, int groups)
    {
        (Instructions, Classes, Start, Groups) = (instructions, classes, start, groups);
        List<RegexInstruction> first = FindUnanchoredFirstInstructions();
        IsAnchored = first.Count == 0;
        if (!IsAnchored && first.TrueForAll(static each => each is { Op: RegexOp.Literal, Argument: < char.MaxValue and not 0xfffd }))
            FirstCharacters = SearchValues.Create([.. first.Select(static each => (char)each.Argument)]);
    }

    public RegexInstruction[] Instructions { get; }

    public GoRegexClass[] Classes { get; }

    public int Start { get; }

    public int Groups { get; }

    /// <summary>Whether a match can begin only at the start of the text.</summary>
    public bool IsAnchored { get; }

    /// <summary>The characters that a match after the start of the text can begin with; null if they are not known.</summary>
    public SearchValues<char>? FirstCharacters { get; }

    private List<RegexInstruction> FindUnanchoredFirstInstructions()
    {
        List<RegexInstruction> first = [];
        var visited = new bool[Instructions.Length];
        var pending = new Stack<int>([Start]);
        while (pending.TryPop(out int at))
        {
            if (visited[at]) continue;
            visited[at] = true;
            RegexInstruction instruction = Instructions[at];
            if (instruction.Op <= RegexOp.Match) first.Add(instruction);
            else if (instruction is not { Op: RegexOp.Assert, Argument: (int)RegexAssertion.TextStart }) pending.Push(instruction.Next);
            if (instruction.Op == RegexOp.Split) pending.Push(instruction.Argument);
        }

        return first;
    }
}
