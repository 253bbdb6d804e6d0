using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Storage.Records;

/// <summary>Encodes times in protobuf as seconds and nanoseconds since the Unix epoch. The epoch itself means unset.</summary>
public static class GoTimeProtobuf
{
    private const long EpochSeconds = 62_135_596_800;

    public static void Write(ProtobufWriter writer, GoTime time)
    {
        if (time.IsZero) return;
        writer.WriteInt64(1, time.Seconds - EpochSeconds);
        writer.WriteInt32(2, time.Nanoseconds);
    }

    public static GoTime Read(ref ProtobufReader reader)
    {
        long seconds = 0, nanoseconds = 0;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) seconds = reader.ReadInt64();
            else if (number == 2) nanoseconds = reader.ReadInt64();
            else reader.Skip();
        }

        if (seconds < -EpochSeconds || seconds > GoTime.MaxSeconds - EpochSeconds || nanoseconds is < 0 or > 999_999_999) reader.Fail();
        return reader.Failed || (seconds == 0 && nanoseconds == 0) ? default : new GoTime(seconds + EpochSeconds, (int)nanoseconds, null);
    }
}
