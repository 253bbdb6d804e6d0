namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>
/// A response pre-encoded in wire format, which <see cref="ReplyWriter"/> copies for each query. Only the ID, flags, case of the query
/// name, record order and truncation vary per query. Immutable.
/// </summary>
internal sealed class EncodedResponse
{
    /// <summary>The approximate overhead of the objects themselves.</summary>
    private const int ObjectBytes = 250;

    /// <exception cref="ArgumentException">Both sections are shuffled, but a writer has only one permutation.</exception>
    public EncodedResponse(ResponseCode code, AnswerSection answers, AnswerSection authority)
    {
        if (answers.IsShuffled && authority.IsShuffled) throw new ArgumentException("Only one section can be shuffled.", nameof(authority));
        Code = code;
        Answers = new EncodedSection(0, answers.Parts.Count, answers.Max, answers.IsShuffled, answers.GroupEnds);
        Authority = new EncodedSection(
            answers.Parts.Count, authority.Parts.Count, authority.Max, authority.IsShuffled, authority.GroupEnds);
        var store = new RecordStore();
        Parts = new EncodedPart[answers.Parts.Count + authority.Parts.Count];
        for (int i = 0; i < Parts.Length; i++)
        {
            AnswerPart part = i < Authority.First ? answers.Parts[i] : authority.Parts[i - Authority.First];
            Parts[i] = store.Add(part);
        }

        (Data, Records, SerialAt) = store.End();
    }

    public ResponseCode Code { get; }

    /// <summary>Whether the response comes from this agent's own data (the AA flag).</summary>
    public bool IsAuthoritative { get; init; } = true;

    /// <summary>Whether the query was forwarded to the recursors, or would have been.</summary>
    public bool IsRecursive { get; init; }

    /// <summary>Whether the response includes an OPT record if the query has one.</summary>
    public bool HasEdns { get; init; } = true;

    /// <summary>Whether the response is valid only for the client's subnet.</summary>
    public bool IsForSubnet { get; init; }

    public EncodedSection Answers { get; }

    public EncodedSection Authority { get; }

    /// <summary>The approximate memory usage in bytes.</summary>
    public int Bytes => ObjectBytes + Data.Length + (Records.Length * EncodedRecord.Bytes) + (Parts.Length * EncodedPart.Bytes);

    internal byte[] Data { get; }

    internal EncodedRecord[] Records { get; }

    internal EncodedPart[] Parts { get; }

    /// <summary>
    /// The offset of the SOA serial number in the data, or -1 if there is no SOA record. Each response sets it to the current time.
    /// </summary>
    internal int SerialAt { get; }

    /// <summary>Creates a response without records.</summary>
    public static EncodedResponse Empty(ResponseCode code) => new(code, AnswerSection.Empty, AnswerSection.Empty);
}

/// <summary>The range of parts in a section, and how responses select from them.</summary>
/// <param name="First">Index of the first part.</param>
/// <param name="GroupEnds">See <see cref="AnswerSection.GroupEnds"/>.</param>
internal readonly record struct EncodedSection(int First, int Count, int Max, bool IsShuffled, IReadOnlyList<int>? GroupEnds)
{
    /// <summary>The number of parts in an untruncated response.</summary>
    public int Chosen => Math.Min(Count, Max);
}

/// <summary>The location of one record in the encoded data.</summary>
/// <param name="LabelsAt">The offset of the owner's unshared labels, which include the root label if there is no shared suffix.</param>
/// <param name="TailAt">The offset of the owner's shared suffix in the data of the part's main record; -1 if there is none.</param>
/// <param name="BodyAt">The offset of the fields that follow the owner name.</param>
internal readonly record struct EncodedRecord(int LabelsAt, int LabelsLength, int TailAt, int TailLength, int BodyAt, int BodyLength)
{
    public const int Bytes = 24;

    /// <summary>Whether the owner is the query name.</summary>
    public bool HasQuestionName => LabelsLength == 0 && TailAt < 0;
}

/// <summary>A main record and its additional records.</summary>
/// <param name="Main">The index of the main record; -1 for none.</param>
/// <param name="FirstExtra">The index of the first additional record. Glue records precede the notes.</param>
internal readonly record struct EncodedPart(int Main, int FirstExtra, EncodedExtras Glue, EncodedExtras Notes)
{
    public const int Bytes = 40;
}

/// <summary>The size of a group of additional records in a response.</summary>
/// <param name="Bytes">The size with every name fully compressed.</param>
/// <param name="Tails">The extra bytes needed if shared suffixes are written uncompressed.</param>
/// <param name="QuestionNames">The number of records whose owner is the query name.</param>
internal readonly record struct EncodedExtras(int Count, int Bytes, int Tails, int QuestionNames);
