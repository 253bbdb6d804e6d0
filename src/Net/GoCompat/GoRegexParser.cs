using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Parses a regular expression in RE2 syntax, with Go's error messages. Groups are numbered; their names are discarded.</summary>
internal sealed class GoRegexParser(string pattern)
{
    private const int MaxRepeat = 1000;

    /// <summary>A group compiles to at most two instructions of its own.</summary>
    private const int GroupSize = 2;

    private readonly Stack<Group> _outer = new();
    private Group _group = new(capture: 0, sizeBefore: 0);
    private int _position;
    private int _stackedRepeats;

    /// <summary>Start of the repetition operator that immediately precedes the current position, or -1.</summary>
    private int _repeatAt = -1;

    public string? Error { get; private set; }

    /// <summary>Whether <see cref="Error"/> is about a limit instead of syntax.</summary>
    public bool ExceedsLimit { get; private set; }

    /// <summary>The number of capture groups, including group 0.</summary>
    public int Groups { get; private set; } = 1;

    /// <inheritdoc cref="GoRegex.Size"/>
    public int Size { get; private set; }

    private ReadOnlySpan<char> Rest => pattern.AsSpan(_position);

    /// <returns>Null if there is an <see cref="Error"/>.</returns>
    public RegexGroup? Parse()
    {
        while (_position < pattern.Length && Error is null) Step();
        if (_outer.Count > 0) Fail("missing closing )", pattern);
        return Error is null ? _group.Node : null;
    }

    private void Step()
    {
        int start = _position;
        bool repetition = false;
        switch (pattern[_position])
        {
            case '(': OpenGroup(); break;
            case ')': CloseGroup(); break;
            case '|': Alternative(); break;
            case '^': Anchor(_group.Flags.Multiline ? RegexAssertion.LineStart : RegexAssertion.TextStart, 1); break;
            case '$': Anchor(_group.Flags.Multiline ? RegexAssertion.LineEnd : RegexAssertion.TextEnd, 1); break;
            case '.': Atom(new RegexSet(_group.Flags.DotAll ? GoRegexClass.Any : GoRegexClass.AnyButNewline, false), 1); break;
            case '[': Class(); break;
            case '*': repetition = Repeat(start, 1, 0, -1); break;
            case '+': repetition = Repeat(start, 1, 1, -1); break;
            case '?': repetition = Repeat(start, 1, 0, 1); break;
            case '{': repetition = Count(start); break;
            case '\\': Escape(); break;
            default: Literal(); break;
        }

        _repeatAt = repetition ? (_repeatAt < 0 ? start : _repeatAt) : -1;
    }

    private void Atom(RegexNode node, int length)
    {
        _group.Sequence.Add(node);
        _position += length;
        _group.LastWeight = new Weight(1, 1);
        Grow(1, 1);
    }

    private void Anchor(RegexAssertion assertion, int length) => Atom(new RegexAnchor(assertion), length);

    private void Literal()
    {
        if (Rune.DecodeFromUtf16(Rest, out Rune c, out int length) != System.Buffers.OperationStatus.Done)
        {
            Fail("invalid UTF-8", pattern);
            return;
        }

        Atom(CreateLiteral(c), length);
    }

    private RegexLiteral CreateLiteral(Rune c) => _group.Flags.IgnoreCase ? new(CaseFolding.Fold(c.Value), true) : new(c.Value, false);

    private void Alternative()
    {
        _group.Node.Branches.Add([]);
        _position++;
        Grow(1, 1);
    }

    private void OpenGroup()
    {
        Flags flags = _group.Flags;
        bool captures = !Rest.StartsWith("(?") || Rest.StartsWith("(?P<");
        if (!Rest.StartsWith("(?")) _position++;
        else if (!ReadFlags(ref flags)) return;

        if (_outer.Count >= GoRegex.MaxDepth)
        {
            FailDepth();
            return;
        }

        _outer.Push(_group);
        _group = new Group(captures ? Groups++ : -1, Size) { Flags = flags };
        Grow(GroupSize, 1);
    }

    /// <summary>
    /// Reads a group name or flags. Returns false if no group is opened, because of an error or because the flags stand alone.
    /// </summary>
    private bool ReadFlags(ref Flags flags)
    {
        int start = _position;
        if (Rest.Length > 4 && Rest.StartsWith("(?P<")) return Name();
        _position += 2;
        bool on = true;
        bool any = false;
        while (_position < pattern.Length)
        {
            char c = pattern[_position++];
            switch (c)
            {
                case 'i': flags.IgnoreCase = on; any = true; continue;
                case 'm': flags.Multiline = on; any = true; continue;
                case 's': flags.DotAll = on; any = true; continue;
                case 'U': flags.Lazy = on; any = true; continue;
                case '-' when on: on = false; any = false; continue;
                case ':' when on || any: return true;
                case ')' when on || any:
                    _group.Flags = flags;
                    return false;
            }

            break;
        }

        Fail("invalid or unsupported Perl syntax", pattern[start.._position]);
        return false;
    }

    private bool Name()
    {
        int end = Rest.IndexOf('>');
        if (end < 0)
        {
            Fail("invalid named capture", Rest.ToString());
            return false;
        }

        ReadOnlySpan<char> name = Rest[4..end];
        bool valid = !name.IsEmpty;
        foreach (char c in name) valid &= char.IsAsciiLetterOrDigit(c) || c == '_';
        if (!valid) Fail("invalid named capture", Rest[..(end + 1)].ToString());
        _position += end + 1;
        return valid;
    }

    private void CloseGroup()
    {
        if (_outer.Count == 0)
        {
            Fail("unexpected )", pattern);
            return;
        }

        _position++;
        Group inner = _group;
        inner.Node.Close();
        _group = _outer.Pop();
        _group.Sequence.Add(inner.Node);
        _group.LastWeight = new Weight(Size - inner.SizeBefore, inner.Deepest);
        Grow(0, inner.Deepest);
    }

    private bool Count(int start)
    {
        if (!TryReadCount(out int min, out int max, out int length))
        {
            Literal();
            return false;
        }

        if (min > MaxRepeat || max > MaxRepeat || (max >= 0 && min > max))
        {
            Fail("invalid repeat count", Rest[..length].ToString());
            return false;
        }

        return Repeat(start, length, min, max);
    }

    /// <summary>Applies a repetition operator of <paramref name="length"/> characters to the last atom.</summary>
    private bool Repeat(int start, int length, int min, int max)
    {
        _position += length;
        bool swaps = Rest.StartsWith('?');
        if (swaps) _position++;
        if (_repeatAt >= 0)
        {
            Fail("invalid nested repetition operator", pattern[_repeatAt.._position]);
            return false;
        }

        if (_group.Sequence.Count == 0)
        {
            Fail("missing argument to repetition operator", pattern[start.._position]);
            return false;
        }

        Weight weight = _group.LastWeight;
        int copies = Math.Max(1, Math.Max(min, max));
        int deepest = weight.Deepest * copies;
        if (copies > 1 && deepest > MaxRepeat)
        {
            Fail("invalid repeat count", pattern[start.._position]);
            return false;
        }

        // "a*(?i)*" repeats a repetition without a group, and the compiler recurses for each such level.
        if (_group.Sequence[^1] is RegexRepeat && ++_stackedRepeats > GoRegex.MaxDepth) FailDepth();
        _group.Sequence[^1] = new RegexRepeat(_group.Sequence[^1], min, max, IsLazy: swaps != _group.Flags.Lazy);
        int size = (weight.Size * copies) + (max < 0 ? 2 : max - min);
        Grow(size - weight.Size, deepest);
        _group.LastWeight = new Weight(size, deepest);
        return Error is null;
    }

    private void Grow(int size, int deepest)
    {
        Size += size;
        _group.Deepest = Math.Max(_group.Deepest, deepest);
        if (Size > GoRegex.MaxSize) FailLimit($"expression too large: the limit is {GoRegex.MaxSize} characters, counting repetitions");
    }

    /// <summary>
    /// Parses <c>{n}</c>, <c>{n,}</c> or <c>{n,m}</c>; anything else is literal text. A missing upper bound is returned as -1.
    /// </summary>
    private bool TryReadCount(out int min, out int max, out int length)
    {
        length = 1;
        max = 0;
        if (!TryReadNumber(ref length, out min)) return false;
        max = min;
        if (length < Rest.Length && Rest[length] == ',')
        {
            length++;
            if (length < Rest.Length && Rest[length] == '}') max = -1;
            else if (!TryReadNumber(ref length, out max)) return false;
        }

        if (length == Rest.Length || Rest[length] != '}') return false;
        length++;
        return true;
    }

    private bool TryReadNumber(ref int at, out int number)
    {
        number = 0;
        int start = at;
        while (at < Rest.Length && char.IsAsciiDigit(Rest[at]))
        {
            number = Math.Min(MaxRepeat + 1, (number * 10) + (Rest[at] - '0'));
            at++;
        }

        return at > start && (Rest[start] != '0' || at == start + 1);
    }

    private void Class()
    {
        Error = GoRegexClass.TryRead(pattern, ref _position, GoRegex.MaxSize - Size, out GoRegexClass read);
        if (Error is not null) return;
        Grow(read.Size, 1);
        Atom(new RegexSet(read, _group.Flags.IgnoreCase), 0);
    }

    private void Escape()
    {
        char kind = _position + 1 < pattern.Length ? pattern[_position + 1] : '\0';
        switch (kind)
        {
            case 'A': Anchor(RegexAssertion.TextStart, 2); return;
            case 'z': Anchor(RegexAssertion.TextEnd, 2); return;
            case 'b': Anchor(RegexAssertion.WordBoundary, 2); return;
            case 'B': Anchor(RegexAssertion.NoWordBoundary, 2); return;
            case 'Q': QuotedRun(); return;
            case 'd' or 'D' or 's' or 'S' or 'w' or 'W' or 'p' or 'P': Class(); return;
        }

        Error = GoRegexEscape.TryRead(pattern, ref _position, out Rune c);
        if (Error is null) Atom(CreateLiteral(c), 0);
    }

    /// <summary>Parses <c>\Q…\E</c>: literal characters up to <c>\E</c> or the end of the pattern.</summary>
    private void QuotedRun()
    {
        _position += 2;
        while (_position < pattern.Length && Error is null && !Rest.StartsWith("\\E")) Literal();
        if (Rest.StartsWith("\\E")) _position += 2;
    }

    private void Fail(string code, string part) => Error ??= $"{code}: `{part}`";

    private void FailDepth() => FailLimit($"expression nests too deeply: the limit is {GoRegex.MaxDepth} levels");

    private void FailLimit(string error)
    {
        if (Error is null) (Error, ExceedsLimit) = (error, true);
    }

    /// <param name="Size">The atom's share of <see cref="Size"/> that a repetition multiplies.</param>
    /// <param name="Deepest">The largest product of nested repeat counts in the atom.</param>
    private readonly record struct Weight(int Size, int Deepest);

    /// <param name="Lazy">Repetitions prefer fewer matches, and those followed by a question mark prefer more.</param>
    private record struct Flags(bool IgnoreCase, bool Multiline, bool DotAll, bool Lazy);

    /// <summary>A group that is still open.</summary>
    private sealed class Group(int capture, int sizeBefore)
    {
        public RegexGroup Node { get; } = new([[]], capture);

        /// <summary>The current alternative.</summary>
        public List<RegexNode> Sequence => Node.Branches[^1];

        public int SizeBefore => sizeBefore;

        public Flags Flags { get; set; }

        public Weight LastWeight { get; set; }

        /// <inheritdoc cref="Weight.Deepest"/>
        public int Deepest { get; set; } = 1;
    }
}
