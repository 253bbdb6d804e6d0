using System.Globalization;

namespace Consul.Fast.Fuzz.Mutation;

/// <summary>
/// Derives new inputs from a corpus. JSON and msgpack are mutated as trees, also where they are nested in a string, with the values and
/// the neighbors that a field has in other inputs. Anything else is mutated as bytes.
/// </summary>
internal sealed class Mutator(Random random)
{
    public const int LengthMax = 128 * 1024;

    private const int MapsPerKeyMax = 400;

    private readonly List<byte[]> _inputs = [];

    /// <summary>A sample of the maps in the corpus that have a key.</summary>
    private readonly Dictionary<string, List<Field[]>> _maps = [];

    /// <summary>The short strings of the input that is being mutated. Many rules compare two fields.</summary>
    private readonly List<string> _strings = [];

    /// <summary>The string literals of the methods that the target has reached.</summary>
    public string[] Words { get; set; } = [];

    public void AddInput(byte[] input)
    {
        _inputs.Add(input);
        foreach (Field[] map in Walk(Tree.ToText(input)).OfType<Field[]>())
        {
            foreach (Field field in map)
            {
                if (!_maps.TryGetValue(field.Key, out List<Field[]>? maps)) _maps[field.Key] = maps = [];
                if (maps.Count < MapsPerKeyMax) maps.Add(map);
                else maps[random.Next(maps.Count)] = map;
            }
        }
    }

    /// <summary>Returns an endless sequence of new inputs.</summary>
    public IEnumerable<byte[]> Generate()
    {
        while (true)
        {
            // The newest inputs have been mutated least, and short inputs are faster.
            byte[] first = OneIn(3) ? _inputs[^random.Next(1, Math.Min(_inputs.Count, 50) + 1)] : Pick(_inputs), second = Pick(_inputs);
            string parent = Tree.ToText(OneIn(2) || first.Length <= second.Length ? first : second);
            _strings.Clear();
            _strings.AddRange(Walk(parent).OfType<string>().Where(static text => text.Length < 100).Append(""));
            for (int child = 0; child < 8; child++)
            {
                string text = parent;
                for (int left = 1 << random.Next(3); left > 0; left--) text = MutateDocument(text) ?? MutateBytes(text);
                if (OneIn(12)) text = OneIn(2) ? text + Tree.ToText(Pick(_inputs)) : Tree.ToText(Pick(_inputs)) + text;
                if (text.Length <= LengthMax) yield return Tree.ToBytes(text);
            }
        }
    }

    /// <summary>Returns a value and all values in it, including those of nested documents.</summary>
    public static IEnumerable<object?> Walk(object? value) => (value switch
    {
        Field[] map => map.Select(static field => field.Value),
        object?[] items => items,
        string text when Tree.ToBytes(text) is var bytes => Tree.ReadJson(bytes) is { } json ? [json] : Tree.ReadDocuments(bytes) ?? [],
        _ => [],
    }).SelectMany(Walk).Prepend(value);

    private static int Measure(object? value) => value switch
    {
        Field[] map => 4 + map.Sum(static field => 4 + Measure(field.Value)),
        object?[] items => 4 + items.Sum(static item => 4 + Measure(item)),
        string text => 4 + text.Length,
        _ => 4,
    };

    /// <summary>Returns null if the text is not a document, and sometimes also if it is, so that its syntax is mutated too.</summary>
    private string? MutateDocument(string text)
    {
        if (OneIn(25)) return null;
        byte[] bytes = Tree.ToBytes(text);
        if (Tree.ReadJson(bytes) is { } json) return Tree.WriteJson(Mutate(json, key: ""));
        return Tree.ReadDocuments(bytes) is { } values ? Tree.ToText(Tree.WriteMsgPack(MutateItems(values, key: ""))) : null;
    }

    /// <param name="key">The name of the field that holds the value.</param>
    private object? Mutate(object? value, string key)
    {
        if (value is string document && MutateDocument(document) is { } mutated) return mutated;
        if (OneIn(value is Array ? 12 : 4) && _maps.TryGetValue(key, out List<Field[]>? maps)) return Pick(maps).Get(key);
        return OneIn(25) ? CreateValue() : value switch
        {
            Field[] map => MutateMap(map),
            object?[] items => MutateItems(items, key),
            string text => MutateString(text),
            bool flag => !flag,
            long number when OneIn(3) => unchecked(number + random.Next(-2, 3)),
            ulong number when OneIn(3) => unchecked(number + (ulong)random.Next(-2, 3)),
            null => CreateValue(),
            _ => Pick(OddValues.Numbers),
        };
    }

    private object? CreateValue() => random.Next(9) switch
    {
        0 => null,
        1 => OneIn(2),
        2 => Pick(OddValues.Numbers),
        3 => Array.Empty<Field>(),
        4 => Array.Empty<object?>(),
        5 => new[] { CreateValue() },
        6 => new[] { new Field(PickString(), CreateValue()) },
        _ => PickString(),
    };

    private Field[] MutateMap(Field[] map)
    {
        if (map.Length == 0) return [new Field(PickString(), CreateValue())];
        int at = PickWeighted(map.Select(static field => field.Value));
        (string key, object? value) = map[at];
        Field[] rest = [.. map[..at], .. map[(at + 1)..]];
        return random.Next(24) switch
        {
            0 => rest,
            1 => [.. rest, new Field(MutateString(key), value)],
            2 => [.. map, new Field(PickString(), CreateValue())],
            < 8 when _maps.TryGetValue(Pick(map).Key, out List<Field[]>? similar) && Pick(Pick(similar)) is var added =>
                [.. map.Where(field => field.Key != added.Key || OneIn(10)), added],
            _ => [.. map[..at], new Field(key, Mutate(value, key)), .. map[(at + 1)..]],
        };
    }

    private object?[] MutateItems(object?[] items, string key)
    {
        if (items.Length == 0) return [CreateValue()];
        int at = PickWeighted(items);
        return random.Next(20) switch
        {
            0 when items.Length > 1 => [.. items[..at], .. items[(at + 1)..]],
            1 => [.. items, items[at]],
            2 => [.. items, Mutate(items[at], key)],
            3 when _maps.TryGetValue(key, out List<Field[]>? maps) && Pick(maps).Get(key) is object?[] more => [.. items, .. more],
            _ => [.. items[..at], Mutate(items[at], key: ""), .. items[(at + 1)..]],
        };
    }

    private string MutateString(string text) => random.Next(10) switch
    {
        < 3 => PickString(),
        3 => text + Pick(OddValues.Strings),
        4 => Pick(OddValues.Strings) + text,
        5 when text.Length < 100 => string.Concat(text.Select(static c => char.IsAsciiLetter(c) ? (char)(c ^ ' ') : c)),
        _ => MutateBytes(text),
    };

    private string MutateBytes(string text)
    {
        int start = random.Next(text.Length + 1);
        int end = Math.Min(text.Length, start + random.Next(1, 2 << random.Next(6)));
        string replacement = random.Next(12) switch
        {
            0 => "",
            1 when end > start => (char)(text[start] ^ (1 << random.Next(8))) + text[(start + 1)..end],
            2 when end > start => (char)(byte)(text[start] + random.Next(-4, 5)) + text[(start + 1)..end],
            3 when end > start => (char)random.Next(256) + text[(start + 1)..end],
            4 => new string(Pick(['\0', '\u007f', '\u0080', '\u00ff']), Math.Min(end - start, 12)) + text[Math.Min(end, start + 12)..end],
            5 => string.Concat(Enumerable.Repeat(text[start..end], OneIn(40) ? random.Next(20_000 / (end - start + 1)) : 2)),
            6 => PickSlice(),
            7 => PickSlice() + text[start..end],
            8 => ((IFormattable)Pick(OddValues.Numbers)).ToString(null, CultureInfo.InvariantCulture),
            9 => PickString(),
            _ => PickString() + text[start..end],
        };
        return text[..start] + replacement + (OneIn(30) ? "" : text[end..]);
    }

    private string PickSlice()
    {
        byte[] other = Pick(_inputs);
        int start = random.Next(other.Length + 1);
        return Tree.ToText(other.AsSpan(start, Math.Min(other.Length - start, random.Next(1, 2 << random.Next(8)))));
    }

    private string PickString() => random.Next(3) switch
    {
        0 when Words.Length > 0 => Pick(Words),
        1 => Pick(_strings),
        _ => Pick(OddValues.Strings),
    };

    /// <summary>Prefers large values, which have more parts to mutate.</summary>
    private int PickWeighted(IEnumerable<object?> values)
    {
        double[] weights = [.. values.Select(static value => Math.Pow(Measure(value), 0.7))];
        double left = random.NextDouble() * weights.Sum();
        return Math.Max(0, Array.FindIndex(weights, weight => (left -= weight) <= 0));
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    private bool OneIn(int count) => random.Next(count) == 0;
}
