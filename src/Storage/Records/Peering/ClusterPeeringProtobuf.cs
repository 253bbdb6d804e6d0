using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Storage.Records;

/// <summary>Consul's Peering in protobuf.</summary>
public static class ClusterPeeringProtobuf
{
    public static void Write(ProtobufWriter writer, ClusterPeering value)
    {
        writer.WriteText(1, value.Id);
        writer.WriteText(2, value.Name);
        writer.WriteText(3, value.Partition);
        WriteTime(writer, 4, value.DeletedAt);
        ProtobufParts.WriteStringMap(writer, 5, value.Meta);
        writer.WriteInt32(6, (int)value.State);
        writer.WriteText(7, value.PeerId);
        ProtobufParts.WriteStrings(writer, 8, value.PeerCaPems);
        writer.WriteText(9, value.PeerServerName);
        ProtobufParts.WriteStrings(writer, 10, value.PeerServerAddresses);
        writer.WriteUInt64(11, value.CreateIndex);
        writer.WriteUInt64(12, value.ModifyIndex);
        ProtobufParts.Write(writer, 13, value.StreamStatus, WriteStatus);
        ProtobufParts.Write(writer, 17, value.Remote, PeeringRemoteProtobuf.Write);
        ProtobufParts.WriteStrings(writer, 18, value.ManualServerAddresses);
    }

    public static ClusterPeering Read(ref ProtobufReader reader)
    {
        var value = new ClusterPeering();
        List<KeyValuePair<string, string>>? meta = null;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 5) ProtobufParts.ReadPair(ref reader, ref meta);
            else value = ReadField(ref reader, number, value);
        }

        return meta is null ? value : value with { Meta = SortedMap<string>.Create(meta) };
    }

    private static ClusterPeering ReadField(ref ProtobufReader reader, int number, ClusterPeering value) => number switch
    {
        1 => value with { Id = reader.ReadText() },
        2 => value with { Name = reader.ReadText() },
        3 => value with { Partition = reader.ReadText() },
        4 => value with { DeletedAt = ReadTime(ref reader) },
        6 => value with { State = (PeeringState)reader.ReadInt32() },
        7 => value with { PeerId = reader.ReadText() },
        8 => value with { PeerCaPems = ProtobufParts.Append(value.PeerCaPems, reader.ReadText()) },
        9 => value with { PeerServerName = reader.ReadText() },
        10 => value with { PeerServerAddresses = ProtobufParts.Append(value.PeerServerAddresses, reader.ReadText()) },
        11 => value with { CreateIndex = reader.ReadUInt64() },
        12 => value with { ModifyIndex = reader.ReadUInt64() },
        13 => value with { StreamStatus = ProtobufParts.Read(ref reader, ReadStatus) },
        17 => value with { Remote = ProtobufParts.Read(ref reader, PeeringRemoteProtobuf.Read) },
        18 => value with { ManualServerAddresses = ProtobufParts.Append(value.ManualServerAddresses, reader.ReadText()) },
        _ => Skip(ref reader, value),
    };

    private static void WriteStatus(ProtobufWriter writer, PeeringStreamStatus value)
    {
        ProtobufParts.WriteStrings(writer, 1, value.ImportedServices);
        ProtobufParts.WriteStrings(writer, 2, value.ExportedServices);
        WriteTime(writer, 3, value.LastHeartbeat);
        WriteTime(writer, 4, value.LastReceive);
        WriteTime(writer, 5, value.LastSend);
    }

    private static PeeringStreamStatus ReadStatus(ref ProtobufReader reader)
    {
        var value = new PeeringStreamStatus();
        while (reader.ReadTag() is > 0 and var number)
        {
            value = number switch
            {
                1 => value with { ImportedServices = ProtobufParts.Append(value.ImportedServices, reader.ReadText()) },
                2 => value with { ExportedServices = ProtobufParts.Append(value.ExportedServices, reader.ReadText()) },
                3 => value with { LastHeartbeat = ReadTime(ref reader) },
                4 => value with { LastReceive = ReadTime(ref reader) },
                5 => value with { LastSend = ReadTime(ref reader) },
                _ => Skip(ref reader, value),
            };
        }

        return value;
    }

    private static void WriteTime(ProtobufWriter writer, int number, GoTime? time)
    {
        if (time is { IsZero: false } value) ProtobufParts.Write(writer, number, value, GoTimeProtobuf.Write);
    }

    private static GoTime? ReadTime(ref ProtobufReader reader) =>
        ProtobufParts.Read(ref reader, GoTimeProtobuf.Read) is { IsZero: false } time ? time : null;

    private static T Skip<T>(ref ProtobufReader reader, T value)
    {
        reader.Skip();
        return value;
    }
}
