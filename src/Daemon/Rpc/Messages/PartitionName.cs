using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A partition field of which only the presence matters, because partitions are an Enterprise feature.</summary>
public sealed class PartitionName
{
    /// <summary>The request lacks the field.</summary>
    public static readonly PartitionName None = new();

    /// <summary>The request has the field, possibly with an empty value.</summary>
    public static readonly PartitionName Present = new();

    private PartitionName()
    {
    }
}

public static class PartitionNameCodec
{
    public static void Write(MsgPackWriter writer, PartitionName _) => writer.WriteString("");

    public static PartitionName Read(ref MsgPackReader reader)
    {
        reader.Skip();
        return PartitionName.Present;
    }
}
