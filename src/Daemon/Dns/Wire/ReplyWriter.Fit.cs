using System.Buffers.Binary;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>Determines which records fit in a response.</summary>
internal sealed partial class ReplyWriter
{
    /// <summary>Which additional records are included.</summary>
    private enum Extras
    {
        None,
        Glue,
        All,
    }

    /// <summary>The number of parts selected for a response, and its size without the OPT record.</summary>
    private readonly record struct Choice(int Answers, int Authority, Extras Extras, int Bytes);

    /// <summary>Sums the sizes of parts exactly as they will be written.</summary>
    /// <param name="head">The number of bytes before the first record.</param>
    private readonly ref struct Fit(ReplyWriter writer, EncodedResponse response, ResponseOptions options, int nameLength, int head)
    {
        /// <summary>The extra bytes that the query name takes compared with a compression pointer.</summary>
        private readonly int _written = options.IsCompressed ? 0 : nameLength - DnsName.PointerBytes;

        /// <summary>Returns the given selection, or null if it exceeds the size limit.</summary>
        public Choice? Whole(int answers, int authority, Extras extras)
        {
            Choice choice = Sum(answers, authority, extras);
            return choice.Bytes > options.BytesMax ? null : choice;
        }

        /// <summary>Returns the given selection with its size, ignoring the size limit.</summary>
        public Choice Sum(int answers, int authority, Extras extras)
        {
            int mains = head, others = 0;
            for (int i = 0; i < answers; i++) Add(response.Answers, i, extras, ref mains, ref others);
            for (int i = 0; i < authority; i++) Add(response.Authority, i, extras, ref mains, ref others);
            return new Choice(answers, authority, extras, mains + others);
        }

        /// <summary>Selects as many answers as fit with their glue, but at least one.</summary>
        public Choice Most(int answers)
        {
            int mains = head, others = 0;
            var best = new Choice(0, 0, Extras.Glue, 0);
            for (int i = 0; i < answers; i++)
            {
                Add(response.Answers, i, Extras.Glue, ref mains, ref others);
                if (mains + others > options.BytesMax) break;
                best = best with { Answers = i + 1, Bytes = mains + others };
            }

            return best.Answers > 0 ? best : Sum(1, 0, Extras.None);
        }

        private void Add(in EncodedSection section, int index, Extras extras, ref int mains, ref int others)
        {
            ref readonly EncodedPart part = ref response.Parts[writer.PartAt(section, index)];
            if (part.Main >= 0)
            {
                ref readonly EncodedRecord main = ref response.Records[part.Main];
                mains += main.LabelsLength + main.BodyLength + (main.HasQuestionName ? DnsName.PointerBytes + _written : 0);
            }

            // Must match the condition under which name suffixes are written as pointers.
            bool reaches = options.IsCompressed && mains <= DnsName.PointerReach;
            if (extras != Extras.None) others += Bytes(part.Glue, reaches);
            if (extras == Extras.All) others += Bytes(part.Notes, reaches);
        }

        private int Bytes(in EncodedExtras extras, bool reaches) =>
            extras.Bytes + (extras.QuestionNames * _written) + (reaches ? 0 : extras.Tails);
    }

    /// <summary>The write cursor of a response.</summary>
    private ref struct Output(Span<byte> target, int length, ReadOnlySpan<byte> name, ResponseOptions options)
    {
        private readonly Span<byte> _target = target;
        private readonly ReadOnlySpan<byte> _name = name;
        private readonly ResponseOptions _form = options;

        public int Length { get; set; } = length;

        public void Add(ReadOnlySpan<byte> bytes)
        {
            bytes.CopyTo(_target[Length..]);
            Length += bytes.Length;
        }

        /// <summary>Writes the query name, or a pointer to it in the question section.</summary>
        public void AddQuestionName()
        {
            if (_form.IsCompressed) AddPointer(DnsHeader.Bytes);
            else Add(_name);
        }

        public void AddPointer(int to)
        {
            BinaryPrimitives.WriteUInt16BigEndian(_target[Length..], (ushort)((DnsName.PointerMark << 8) | to));
            Length += DnsName.PointerBytes;
        }

        /// <summary>Returns whether compression pointers can address a record that ends at this offset.</summary>
        public readonly bool Reaches(int end) => _form.IsCompressed && end <= DnsName.PointerReach;

        public readonly void SetNow(int at) => BinaryPrimitives.WriteUInt32BigEndian(_target[at..], _form.Now);
    }
}
