namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>
/// Writes responses from pre-encoded answers: selects the records that fit, shuffles them if required, and fills in the per-query fields.
/// Owned and reused by one worker; allocates only when it sees a larger answer than before.
/// </summary>
/// <param name="seed">The random seed for shuffling.</param>
internal sealed partial class ReplyWriter(ulong seed)
{
    /// <summary>The minimum capacity of the per-part arrays, which grow on demand.</summary>
    private const int FreeBytesMin = 64;

    private ulong _state = seed;

    /// <summary>A permutation of the numbers below <see cref="_ordered"/>. Each shuffle can start from the previous permutation.</summary>
    private int[] _order = [];
    private int _ordered;

    /// <summary>For each part, the offset of its main record's body in the response.</summary>
    private int[] _starts = [];

    /// <summary>The number of answers written to the last response, and the number it would have had without truncation.</summary>
    public (int Retained, int Total) Last { get; private set; }

    /// <summary>Writes the response to a query.</summary>
    /// <returns>The response length in bytes; 0 if it does not fit in <paramref name="target"/>.</returns>
    public int Write(EncodedResponse response, in DnsQuery query, in ResponseOptions options, Span<byte> target)
    {
        Edns edns = response.HasEdns ? query.Edns : default;
        int head = DnsHeader.Bytes + query.Question.Length;
        Choice choice = Choose(response, options with { BytesMax = options.BytesMax - edns.ReplyBytes }, query.NameLength, head);
        Last = (choice.Answers, response.Answers.Chosen);
        if (choice.Bytes + edns.ReplyBytes > target.Length) return 0;
        Prepare(response);
        query.Question.CopyTo(target[DnsHeader.Bytes..]);
        var output = new Output(target, head, query.Name, options);
        int answers = WriteMains(response, response.Answers, choice.Answers, ref output);
        int authority = WriteMains(response, response.Authority, choice.Authority, ref output);
        int additional = WriteExtras(response, response.Answers, choice.Answers, choice.Extras, ref output)
            + WriteExtras(response, response.Authority, choice.Authority, choice.Extras, ref output);
        if (edns.IsThere)
        {
            edns.WriteReply(target[output.Length..], response.IsForSubnet && response.Code == ResponseCode.NoError);
            output.Length += edns.ReplyBytes;
            additional++;
        }

        DnsHeader.Write(target, query.Id, Flags(response, query.Flags, options), 1, answers, authority, additional);
        return output.Length;
    }

    /// <summary>Writes a header-only error response.</summary>
    /// <param name="status">Malformed or unsupported.</param>
    public static int WriteError(ReadOnlySpan<byte> message, QueryStatus status, Span<byte> target)
    {
        const int Retained = DnsHeader.RecursionDesired | DnsHeader.CheckingDisabled;
        int queryFlags = DnsHeader.Flags(message);
        int flags = DnsHeader.Response | (queryFlags & Retained) | (status == QueryStatus.Unsupported
            ? (queryFlags & DnsHeader.OpcodeMask) | (int)ResponseCode.NotImplemented
            : (int)ResponseCode.FormatError);
        DnsHeader.Write(target, DnsHeader.Id(message), flags, 0, 0, 0, 0);
        return DnsHeader.Bytes;
    }

    /// <summary>Writes the response to a query with an unknown EDNS version (RFC 6891, section 6.1.3).</summary>
    /// <returns>The response length in bytes; 0 if it does not fit.</returns>
    public static int WriteBadVersion(in DnsQuery query, Span<byte> target)
    {
        const int Echoed = DnsHeader.OpcodeMask | DnsHeader.RecursionDesired | DnsHeader.CheckingDisabled;
        int ednsAt = DnsHeader.Bytes + query.Question.Length;
        if (ednsAt + query.Edns.ReplyBytes > target.Length) return 0;
        DnsHeader.Write(target, query.Id, DnsHeader.Response | (query.Flags & Echoed), 1, 0, 0, 1);
        query.Question.CopyTo(target[DnsHeader.Bytes..]);
        query.Edns.WriteBadVersion(target[ednsAt..]);
        return ednsAt + query.Edns.ReplyBytes;
    }

    private int Flags(EncodedResponse response, int queryFlags, in ResponseOptions options)
    {
        int flags = DnsHeader.Response | (queryFlags & DnsHeader.OpcodeMask) | (int)response.Code;
        if (DnsHeader.Opcode(queryFlags) == DnsHeader.OpcodeQuery)
            flags |= queryFlags & (DnsHeader.RecursionDesired | DnsHeader.CheckingDisabled);
        if (response.IsAuthoritative) flags |= DnsHeader.Authoritative;
        if (options.IsRecursive || response.IsRecursive) flags |= DnsHeader.RecursionAvailable;
        if (options.MarksTruncated && Last.Retained < Last.Total) flags |= DnsHeader.Truncated;
        return flags;
    }

    /// <summary>
    /// Selects the records that fit. Drops the optional additional records first, then the authority section, then answers from the end.
    /// One answer is always kept, because a client may be able to read it despite its advertised limit.
    /// </summary>
    private Choice Choose(EncodedResponse response, in ResponseOptions options, int nameLength, int head)
    {
        int total = response.Answers.Chosen;
        int answers = Math.Min(total, options.AnswersMax);
        int authority = response.Authority.Chosen;
        // Shuffle before measuring, because the parts differ in size.
        Shuffle(response.Answers, answers);
        Shuffle(response.Authority, authority);
        var fit = new Fit(this, response, options, nameLength, head);
        if (answers == total && fit.Whole(answers, authority, Extras.All) is { } all) return all;
        if (fit.Whole(answers, authority, Extras.Glue) is { } glued) return glued;
        return answers <= 1 ? fit.Sum(answers, authority, Extras.None) : fit.Most(answers);
    }

    /// <returns>The number of records written.</returns>
    private int WriteMains(EncodedResponse response, in EncodedSection section, int count, ref Output output)
    {
        int written = 0;
        for (int i = 0; i < count; i++)
        {
            int part = PartAt(section, i);
            int main = response.Parts[part].Main;
            if (main < 0) continue;
            ref readonly EncodedRecord record = ref response.Records[main];
            if (record.HasQuestionName) output.AddQuestionName();
            else output.Add(response.Data.AsSpan(record.LabelsAt, record.LabelsLength));
            _starts[part] = output.Length;
            output.Add(response.Data.AsSpan(record.BodyAt, record.BodyLength));
            int serial = response.SerialAt - record.BodyAt;
            if (serial >= 0 && serial < record.BodyLength) output.SetNow(_starts[part] + serial);
            written++;
        }

        return written;
    }

    /// <returns>The number of records written.</returns>
    private int WriteExtras(EncodedResponse response, in EncodedSection section, int count, Extras extras, ref Output output)
    {
        int written = 0;
        if (extras == Extras.None) return written;
        for (int i = 0; i < count; i++)
        {
            int index = PartAt(section, i);
            ref readonly EncodedPart part = ref response.Parts[index];
            int end = part.FirstExtra + part.Glue.Count + (extras == Extras.All ? part.Notes.Count : 0);
            for (int extra = part.FirstExtra; extra < end; extra++)
            {
                ref readonly EncodedRecord record = ref response.Records[extra];
                if (record.HasQuestionName) output.AddQuestionName();
                else output.Add(response.Data.AsSpan(record.LabelsAt, record.LabelsLength));
                if (record.TailAt >= 0)
                {
                    ref readonly EncodedRecord main = ref response.Records[part.Main];
                    int at = _starts[index] + record.TailAt - main.BodyAt;
                    if (output.Reaches(_starts[index] + main.BodyLength)) output.AddPointer(at);
                    else output.Add(response.Data.AsSpan(record.TailAt, record.TailLength));
                }

                output.Add(response.Data.AsSpan(record.BodyAt, record.BodyLength));
                written++;
            }
        }

        return written;
    }

    private int PartAt(in EncodedSection section, int index) => section.First + (section.IsShuffled ? _order[index] : index);

    private void Prepare(EncodedResponse response)
    {
        if (_starts.Length < response.Parts.Length) _starts = new int[Math.Max(FreeBytesMin, response.Parts.Length)];
    }

    /// <summary>
    /// Fills the first <paramref name="wanted"/> positions with a uniformly random selection of parts (partial Fisher-Yates shuffle).
    /// A part never leaves its group.
    /// </summary>
    private void Shuffle(in EncodedSection section, int wanted)
    {
        if (!section.IsShuffled) return;
        IReadOnlyList<int> ends = section.GroupEnds ?? [];
        if (_ordered != section.Count || ends.Count > 0)
        {
            if (_order.Length < section.Count) _order = new int[Math.Max(FreeBytesMin, section.Count)];
            for (int i = 0; i < section.Count; i++) _order[i] = i;
            _ordered = section.Count;
        }

        for (int i = 0, end = 0, group = 0; i < wanted; i++)
        {
            while (end <= i) end = group < ends.Count ? Math.Min(ends[group++], section.Count) : section.Count;
            int other = i + Below(end - i);
            (_order[i], _order[other]) = (_order[other], _order[i]);
        }
    }

    /// <summary>Returns a random number below the bound, using SplitMix64.</summary>
    private int Below(int bound)
    {
        _state += 0x9e3779b97f4a7c15;
        ulong mixed = _state;
        mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
        return (int)Math.BigMul(mixed ^ (mixed >> 31), (ulong)bound, out _);
    }
}
