using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Wire;

/// <summary>
/// Computes the encoded sizes of memberlist messages, including the type byte. Matches the output of <see cref="SwimEncoder"/>.
/// </summary>
internal static class WireSize
{
    private const int TypeAndHeader = 2;
    private const int MetaField = 1 + 4;
    private const int NodeField = 1 + 4;
    private const int FromField = 1 + 4;
    private const int PortField = 1 + 4;
    private const int AddrField = 1 + 4;
    private const int NackField = 1 + 4 + 1;
    private const int SeqNoField = 1 + 5;
    private const int TargetField = 1 + 6;
    private const int PayloadField = 1 + 7;
    private const int SourceField = 1 + 10;
    private const int IncarnationField = 1 + 11;
    private const int VsnField = 1 + 3;

    public static int Measure(in Ping message) =>
        TypeAndHeader + NodeField + MeasureRaw(message.Node.Length) + SeqNoField + MeasureUnsigned(message.SeqNo)
        + MeasureSource(message.Source, message.SourceNode.Length);

    public static int Measure(in IndirectPing message) =>
        TypeAndHeader + NackField + NodeField + MeasureRaw(message.Node.Length) + PortField + MeasureUnsigned(message.Target.Port)
        + SeqNoField + MeasureUnsigned(message.SeqNo) + MeasureSource(message.Source, message.SourceNode.Length)
        + TargetField + MeasureOptional(message.Target.Length);

    public static int Measure(in AckResp message) =>
        TypeAndHeader + PayloadField + MeasureOptional(message.Payload.Length) + SeqNoField + MeasureUnsigned(message.SeqNo);

    public static int Measure(in NackResp message) => TypeAndHeader + SeqNoField + MeasureUnsigned(message.SeqNo);

    public static int Measure(in Suspect message) => MeasureAccusation(message.Incarnation, message.Node.Length, message.From.Length);

    public static int Measure(in Dead message) => MeasureAccusation(message.Incarnation, message.Node.Length, message.From.Length);

    public static int Measure(in Alive message) =>
        TypeAndHeader + AddrField + MeasureOptional(message.Addr.Length) + IncarnationField + MeasureUnsigned(message.Incarnation)
        + MetaField + MeasureOptional(message.Meta.Length) + NodeField + MeasureRaw(message.Node.Length)
        + PortField + MeasureUnsigned(message.Addr.Port) + VsnField + MeasureOptional(message.Vsn.IsPresent ? VersionVector.Length : 0);

    public static int MeasureUnsigned(ulong value) => value switch
    {
        < 128 => 1,
        <= byte.MaxValue => 2,
        <= ushort.MaxValue => 3,
        <= uint.MaxValue => 5,
        _ => 9,
    };

    /// <summary>Returns the encoded size of a string or byte string of the given length.</summary>
    public static int MeasureRaw(int length) => length switch
    {
        < 32 => 1 + length,
        <= ushort.MaxValue => 3 + length,
        _ => 5 + length,
    };

    /// <summary>Returns the encoded size of a byte string that is nil when empty.</summary>
    private static int MeasureOptional(int length) => length == 0 ? 1 : MeasureRaw(length);

    private static int MeasureAccusation(uint incarnation, int nodeLength, int fromLength) =>
        TypeAndHeader + FromField + MeasureRaw(fromLength) + IncarnationField + MeasureUnsigned(incarnation) + NodeField
            + MeasureRaw(nodeLength);

    private static int MeasureSource(GossipAddress source, int nodeLength) =>
        (source.IsEmpty ? 0 : SourceField + MeasureRaw(source.Length))
        + (nodeLength == 0 ? 0 : SourceField + MeasureRaw(nodeLength))
        + (source.Port == 0 ? 0 : SourceField + MeasureUnsigned(source.Port));
}
