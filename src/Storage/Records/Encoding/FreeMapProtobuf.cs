using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// Free-form maps as <c>google.protobuf.Struct</c>, in which every number is a double.
/// </summary>
internal static class FreeMapProtobuf
{
    private const int NullValue = 1;
    private const int NumberValue = 2;
    private const int StringValue = 3;
    private const int FlagValue = 4;
    private const int StructValue = 5;
    private const int ListValue = 6;

    public static void Write(ProtobufWriter writer, FreeMap map)
    {
        // Iterate, because stored settings can be nested deeply enough to overflow the call stack.
        var open = new Stack<(int Pair, int Value, int Content)>();
        var walk = new FreeMapWalk(map);
        walk.Next();
        while (walk.Next())
        {
            if (walk.Part is FreeMapPart.MapEnd or FreeMapPart.ListEnd)
            {
                if (!open.TryPop(out (int Pair, int Value, int Content) ended)) return;
                writer.End(ended.Content);
                End(writer, ended.Pair, ended.Value);
                continue;
            }

            int pair = -1;
            if (walk.Key is { } key)
            {
                pair = writer.Begin(1);
                writer.WriteItem(1, key);
            }

            int value = writer.Begin(pair < 0 ? 1 : 2);
            if (walk.Part != FreeMapPart.Scalar)
            {
                open.Push((pair, value, writer.Begin(walk.Part == FreeMapPart.MapBegin ? StructValue : ListValue)));
                continue;
            }

            WriteScalar(writer, walk.Value);
            End(writer, pair, value);
        }
    }

    /// <summary>Reads the message body without recursion, because other servers may send arbitrarily deep nesting.</summary>
    public static FreeMap Read(ref ProtobufReader reader)
    {
        var open = new Stack<Level>();
        open.Push(new Level(Message.Map, Outer: 0));
        while (true)
        {
            Level level = open.Peek();
            if (reader.ReadTag() is > 0 and var number)
            {
                if (level.GetInner(number) is { } inner) open.Push(new Level(inner, reader.Enter()));
                else level.ReadField(ref reader, number);
                continue;
            }

            open.Pop();
            if (open.Count == 0) return new FreeMap(level.Pairs);
            reader.Leave(level.Outer);
            open.Peek().Take(level);
        }
    }

    /// <summary>Writes a scalar. Every value, including null, must set its kind, or decoders fail.</summary>
    private static void WriteScalar(ProtobufWriter writer, object? value)
    {
        switch (value)
        {
            case null:
                writer.WriteVariant(NullValue, 0);
                break;
            case bool flag:
                writer.WriteVariant(FlagValue, flag ? 1UL : 0);
                break;
            case long number:
                writer.WriteFloat(NumberValue, number);
                break;
            case ulong number:
                writer.WriteFloat(NumberValue, number);
                break;
            case double number:
                writer.WriteFloat(NumberValue, number);
                break;
            case string text:
                writer.WriteItem(StringValue, text);
                break;
            default:
                throw new InvalidOperationException($"A free-form map cannot hold a {value.GetType().Name}.");
        }
    }

    private static void End(ProtobufWriter writer, int pair, int value)
    {
        writer.End(value);
        if (pair >= 0) writer.End(pair);
    }

    private enum Message
    {
        Map,
        Pair,
        Value,
        List,
    }

    /// <summary>A message that is being read.</summary>
    private sealed record Level(Message Kind, int Outer)
    {
        private string _key = "";
        private object? _value;
        private List<KeyValuePair<string, object?>>? _pairs;
        private List<object?>? _items;

        public List<KeyValuePair<string, object?>> Pairs => _pairs ??= [];

        private List<object?> Items => _items ??= [];

        /// <summary>Returns the kind of the nested message in this field, or null if the field is not a message.</summary>
        public Message? GetInner(int number) => (Kind, number) switch
        {
            (Message.Map, 1) => Message.Pair,
            (Message.Pair, 2) or (Message.List, 1) => Message.Value,
            (Message.Value, StructValue) => Message.Map,
            (Message.Value, ListValue) => Message.List,
            _ => null,
        };

        public void ReadField(ref ProtobufReader reader, int number)
        {
            if (Kind == Message.Pair && number == 1) _key = reader.ReadText();
            else if (Kind == Message.Value) _value = ReadScalar(ref reader, number);
            else reader.Skip();
        }

        /// <summary>Adds the result of a completed nested message to this message.</summary>
        public void Take(Level inner)
        {
            if (Kind == Message.Map) Pairs.Add(new(inner._key, inner._value));
            else if (Kind == Message.List) Items.Add(inner._value);
            else _value = inner.Kind switch
            {
                Message.Map => new FreeMap(inner.Pairs),
                Message.List => inner.Items,
                _ => inner._value,
            };
        }

        private static object? ReadScalar(ref ProtobufReader reader, int kind)
        {
            switch (kind)
            {
                case NumberValue:
                    return reader.ReadFloat();
                case StringValue:
                    return reader.ReadText();
                case FlagValue:
                    return reader.ReadFlag();
                default:
                    reader.Skip();
                    return null;
            }
        }
    }
}
