using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// Encodes and decodes the nested messages, lists and maps of records. Absent fields decode as null, not empty. The readers follow the
/// sticky-failure rule of <see cref="ProtobufReader"/>.
/// </summary>
public static class ProtobufParts
{
    public delegate void PartWriter<in T>(ProtobufWriter writer, T part);

    public delegate T PartReader<out T>(ref ProtobufReader reader);

    /// <summary>Writes a nested message, even if it is empty; null is omitted.</summary>
    public static void Write<T>(ProtobufWriter writer, int number, T? part, PartWriter<T> write)
    {
        if (part is null) return;
        int start = writer.Begin(number);
        write(writer, part);
        writer.End(start);
    }

    public static T Read<T>(ref ProtobufReader reader, PartReader<T> read)
    {
        int outer = reader.Enter();
        T part = read(ref reader);
        reader.Leave(outer);
        return part;
    }

    public static void WriteList<T>(ProtobufWriter writer, int number, IReadOnlyList<T>? list, PartWriter<T> write)
    {
        for (int i = 0; i < list?.Count; i++) Write(writer, number, list[i], write);
    }

    public static void WriteStrings(ProtobufWriter writer, int number, IReadOnlyList<string>? list)
    {
        for (int i = 0; i < list?.Count; i++) writer.WriteItem(number, list[i]);
    }

    /// <summary>Appends an item to the values decoded so far for a repeated field.</summary>
    public static IReadOnlyList<T> Append<T>(IReadOnlyList<T>? list, T item)
    {
        if (list is not List<T> open) open = [];
        open.Add(item);
        return open;
    }

    public static void WriteMap<T>(ProtobufWriter writer, int number, SortedMap<T>? map, PartWriter<T> write)
    {
        for (int i = 0; i < map?.Count; i++)
        {
            int start = writer.Begin(number);
            writer.WriteItem(1, map[i].Key);
            Write(writer, 2, map[i].Value, write);
            writer.End(start);
        }
    }

    public static void WriteStringMap(ProtobufWriter writer, int number, SortedMap<string>? map)
    {
        for (int i = 0; i < map?.Count; i++)
        {
            int start = writer.Begin(number);
            writer.WriteItem(1, map[i].Key);
            writer.WriteItem(2, map[i].Value);
            writer.End(start);
        }
    }

    public static void ReadPair<T>(ref ProtobufReader reader, ref List<KeyValuePair<string, T>>? pairs, PartReader<T> read)
    {
        string key = "";
        T? value = default;
        bool isSpecified = false;
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) key = reader.ReadText();
            else if (number == 2) (value, isSpecified) = (Read(ref reader, read), true);
            else reader.Skip();
        }

        reader.Leave(outer);
        if (!isSpecified)
        {
            // An absent value decodes as an empty message.
            var nothing = new ProtobufReader([]);
            value = read(ref nothing);
        }

        (pairs ??= []).Add(new KeyValuePair<string, T>(key, value!));
    }

    public static void ReadPair(ref ProtobufReader reader, ref List<KeyValuePair<string, string>>? pairs)
    {
        string key = "", value = "";
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) key = reader.ReadText();
            else if (number == 2) value = reader.ReadText();
            else reader.Skip();
        }

        reader.Leave(outer);
        (pairs ??= []).Add(new KeyValuePair<string, string>(key, value));
    }

    /// <summary>Writes the values of one HTTP header as a message, because protobuf maps cannot hold lists directly.</summary>
    public static void WriteHeaderValue(ProtobufWriter writer, IReadOnlyList<string>? values) => WriteStrings(writer, 1, values);

    public static IReadOnlyList<string>? ReadHeaderValue(ref ProtobufReader reader)
    {
        IReadOnlyList<string>? values = null;
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) values = Append(values, reader.ReadText());
            else reader.Skip();
        }

        return values;
    }

    /// <summary>Writes a message that has one or two strings as its fields 1 and 2.</summary>
    public static void WriteTwoTexts(ProtobufWriter writer, (string First, string Second) texts)
    {
        writer.WriteText(1, texts.First);
        writer.WriteText(2, texts.Second);
    }

    public static (string First, string Second) ReadTwoTexts(ref ProtobufReader reader)
    {
        string first = "", second = "";
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) first = reader.ReadText();
            else if (number == 2) second = reader.ReadText();
            else reader.Skip();
        }

        return (first, second);
    }

    public static void WriteRaftIndex(ProtobufWriter writer, int number, ulong createIndex, ulong modifyIndex)
    {
        int start = writer.Begin(number);
        writer.WriteUInt64(1, createIndex);
        writer.WriteUInt64(2, modifyIndex);
        writer.End(start);
    }

    public static (ulong CreateIndex, ulong ModifyIndex) ReadRaftIndex(ref ProtobufReader reader) => ReadPairOfNumbers(ref reader);

    public static void WriteDuration(ProtobufWriter writer, int number, long nanoseconds)
    {
        int start = writer.Begin(number);
        writer.WriteInt64(1, nanoseconds / GoDuration.Second);
        writer.WriteInt64(2, nanoseconds % GoDuration.Second);
        writer.End(start);
    }

    /// <returns>The duration in nanoseconds. Overflow fails the reader.</returns>
    public static long ReadDuration(ref ProtobufReader reader)
    {
        (ulong seconds, ulong nanoseconds) = ReadPairOfNumbers(ref reader);
        Int128 total = ((Int128)(long)seconds * GoDuration.Second) + (long)nanoseconds;
        if (total >= long.MinValue && total <= long.MaxValue) return (long)total;
        reader.Fail();
        return 0;
    }

    private static (ulong First, ulong Second) ReadPairOfNumbers(ref ProtobufReader reader)
    {
        ulong first = 0, second = 0;
        int outer = reader.Enter();
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) first = reader.ReadUInt64();
            else if (number == 2) second = reader.ReadUInt64();
            else reader.Skip();
        }

        reader.Leave(outer);
        return (first, second);
    }
}
