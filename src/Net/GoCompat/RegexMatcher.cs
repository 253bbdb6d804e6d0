using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>
/// Runs a program over one text as a Pike VM: all NFA threads advance together, so each instruction runs at most once per character.
/// </summary>
internal ref struct RegexMatcher
{
    private const int NoCapture = -1;

    /// <summary>Scratch integers per instruction: two for the visited set, and two for each of the three thread lists.</summary>
    private const int ScratchPerInstruction = 8;

    /// <summary>Characters that a vectorized search skips in the time of one step.</summary>
    private const int SkippedPerStep = 16;

    private readonly RegexProgram _program;
    private readonly ReadOnlySpan<char> _text;

    /// <summary>Null if only the existence of a match is needed.</summary>
    private readonly List<Capture>? _captures;

    // A sparse set of the instructions visited at the current position. It needs no initialization.
    private readonly Span<int> _visitedIndex;
    private readonly Span<int> _visited;
    private int _visitedCount;

    private readonly Span<NfaThread> _pending;
    private Span<NfaThread> _running;
    private Span<NfaThread> _queued;
    private int _queuedCount;
    private NfaThread? _matched;

    private RegexMatcher(RegexProgram program, ReadOnlySpan<char> text, List<Capture>? captures, Span<int> scratch)
    {
        int size = program.Instructions.Length;
        _program = program;
        _text = text;
        _captures = captures;
        _visitedIndex = scratch[..size];
        _visited = scratch.Slice(size, size);
        Span<NfaThread> threads = MemoryMarshal.Cast<int, NfaThread>(scratch[(2 * size)..]);
        _pending = threads[..size];
        _running = threads.Slice(size, size);
        _queued = threads.Slice(2 * size, size);
    }

    public static bool IsMatch(RegexProgram program, string text, IMatchBudget? budget) => Run(program, text, null, budget) is not null;

    /// <returns>The range of each group of the leftmost match, or null.</returns>
    public static Range[]? Match(RegexProgram program, string text, IMatchBudget? budget)
    {
        List<Capture> captures = [];
        if (Run(program, text, captures, budget) is not { } matched) return null;
        var slots = new int[2 * program.Groups];
        Array.Fill(slots, -1);
        for (int at = matched.LastCapture; at != NoCapture; at = captures[at].Previous)
        {
            if (slots[captures[at].Slot] < 0) slots[captures[at].Slot] = captures[at].Position;
        }

        var groups = new Range[program.Groups];
        for (int i = 0; i < groups.Length; i++)
        {
            if (slots[2 * i] >= 0) groups[i] = slots[2 * i]..slots[(2 * i) + 1];
        }

        return groups;
    }

    private static NfaThread? Run(RegexProgram program, string text, List<Capture>? captures, IMatchBudget? budget)
    {
        int[] scratch = ArrayPool<int>.Shared.Rent(program.Instructions.Length * ScratchPerInstruction);
        try
        {
            return new RegexMatcher(program, text, captures, scratch).Search(budget);
        }
        finally
        {
            ArrayPool<int>.Shared.Return(scratch);
        }
    }

    private NfaThread? Search(IMatchBudget? budget)
    {
        for (int position = 0; ;)
        {
            bool mayStart = _matched is null && (position == 0 || !_program.IsAnchored);
            if (_queuedCount == 0)
            {
                if (!mayStart) return _matched;
                if (position > 0 && _program.FirstCharacters is { } first)
                {
                    int skipped = _text[position..].IndexOfAny(first);
                    budget?.Charge((skipped < 0 ? _text.Length - position : skipped) / SkippedPerStep);
                    if (skipped < 0) return null;
                    position += skipped;
                    _visitedCount = 0;
                }
            }

            if (mayStart) Follow(new NfaThread(_program.Start, NoCapture), position);
            budget?.Charge(_visitedCount + 1);
            int width = Step(position);
            if (width == 0 || (_matched is not null && _captures is null)) return _matched;
            position += width;
        }
    }

    /// <summary>Advances the queued threads over one character, in order of priority.</summary>
    /// <returns>The width of the character; 0 at the end of the text.</returns>
    private int Step(int position)
    {
        Span<NfaThread> threads = _queued;
        _queued = _running;
        _running = threads;
        threads = threads[.._queuedCount];
        (_queuedCount, _visitedCount) = (0, 0);
        _ = Rune.DecodeFromUtf16(_text[position..], out Rune decoded, out int width);
        int rune = decoded.Value;
        int folded = -1;
        foreach (NfaThread thread in threads)
        {
            RegexInstruction instruction = _program.Instructions[thread.At];
            if (instruction.Op == RegexOp.Match)
            {
                // The remaining threads have lower priority.
                _matched = thread;
                break;
            }

            bool consumes = width > 0 && instruction.Op switch
            {
                RegexOp.Literal => rune == instruction.Argument,
                RegexOp.FoldedLiteral => (folded < 0 ? folded = CaseFolding.Fold(rune) : folded) == instruction.Argument,
                _ => _program.Classes[instruction.Argument].Contains(rune, ignoreCase: instruction.Op == RegexOp.FoldedSet),
            };
            if (consumes) Follow(thread with { At = instruction.Next }, position + width);
        }

        return width;
    }

    /// <summary>Queues every consuming or matching instruction that a thread reaches without consuming a character.</summary>
    private void Follow(NfaThread thread, int position)
    {
        RegexInstruction[] instructions = _program.Instructions;
        (int at, int lastCapture) = thread;
        for (int pending = 0; ;)
        {
            while (TryVisit(at))
            {
                RegexInstruction instruction = instructions[at];
                if (instruction.Op <= RegexOp.Match)
                {
                    _queued[_queuedCount++] = new NfaThread(at, lastCapture);
                    break;
                }

                if (instruction.Op == RegexOp.Split)
                {
                    _pending[pending++] = new NfaThread(instruction.Argument, lastCapture);
                }
                else if (instruction.Op == RegexOp.Assert)
                {
                    if (!Holds((RegexAssertion)instruction.Argument, position)) break;
                }
                else if (_captures is not null)
                {
                    _captures.Add(new Capture(instruction.Argument, position, lastCapture));
                    lastCapture = _captures.Count - 1;
                }

                at = instruction.Next;
            }

            if (pending == 0) return;
            (at, lastCapture) = _pending[--pending];
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryVisit(int at)
    {
        int index = _visitedIndex[at];
        if ((uint)index < (uint)_visitedCount && _visited[index] == at) return false;
        _visitedIndex[at] = _visitedCount;
        _visited[_visitedCount++] = at;
        return true;
    }

    private readonly bool Holds(RegexAssertion assertion, int position) => assertion switch
    {
        RegexAssertion.TextStart => position == 0,
        RegexAssertion.TextEnd => position == _text.Length,
        RegexAssertion.LineStart => position == 0 || _text[position - 1] == '\n',
        RegexAssertion.LineEnd => position == _text.Length || _text[position] == '\n',
        _ => (IsWordCharacter(position - 1) != IsWordCharacter(position)) == (assertion == RegexAssertion.WordBoundary),
    };

    private readonly bool IsWordCharacter(int position) =>
        (uint)position < (uint)_text.Length && (char.IsAsciiLetterOrDigit(_text[position]) || _text[position] == '_');

    /// <param name="At">The instruction.</param>
    /// <param name="LastCapture">The head of the thread's list of captures. Threads share the tails of their lists.</param>
    private readonly record struct NfaThread(int At, int LastCapture);

    private readonly record struct Capture(int Slot, int Position, int Previous);
}
