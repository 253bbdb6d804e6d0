namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>
/// A block of a file in <see cref="ReferencePage.DataFolder"/>: a <c>[kind name]</c> line followed by <c>key: value</c> lines. Keys may
/// repeat, an indented line continues the previous value, and <c>#</c> starts a comment line.
/// </summary>
internal sealed record DataBlock(string Kind, string Name, List<(string Key, string Value)> Entries)
{
    /// <summary>The first value of a key; empty if the block does not have the key.</summary>
    public string this[string key] => GetAll(key).FirstOrDefault() ?? "";

    public IEnumerable<string> GetAll(string key) => Entries.Where(entry => entry.Key == key).Select(static entry => entry.Value);

    public string[] GetWords(string key) => this[key].Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Reads the files that match a relative path with wildcards, in the order of their names.</summary>
    public static IReadOnlyList<DataBlock> Read(string pattern) =>
    [
        .. Directory.GetFiles(Path.Combine(Checkout.Root(), ReferencePage.DataFolder), pattern).Order(StringComparer.Ordinal)
            .SelectMany(ReadFile),
    ];

    private static List<DataBlock> ReadFile(string path)
    {
        var blocks = new List<DataBlock>();
        foreach (string line in File.ReadLines(path).Where(static line => line.Length > 0 && line[0] != '#'))
        {
            List<(string Key, string Value)>? entries = blocks.LastOrDefault()?.Entries;
            if (line[0] == '[' && line[^1] == ']')
            {
                string[] words = line[1..^1].Split(' ', 2);
                blocks.Add(new DataBlock(words[0], words.ElementAtOrDefault(1) ?? "", []));
            }
            else if (line[0] == ' ' && entries is [.., var last]) entries[^1] = (last.Key, $"{last.Value} {line.Trim()}");
            else if (entries is not null && line.Split(": ", 2) is [var key, var value]) entries.Add((key, value));
            else throw new InvalidDataException($"{path}: expected \"[kind name]\" or \"key: value\", but found: {line}");
        }

        return blocks;
    }
}
