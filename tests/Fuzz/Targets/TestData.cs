using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>Reads the repository's test vectors, examples and documentation, from which all seeds come.</summary>
internal static partial class TestData
{
    /// <summary>Returns the contents of the matching files under a folder of the repository, without their gzip compression.</summary>
    public static IEnumerable<byte[]> ReadFiles(string folder, string pattern) =>
        Directory.GetFiles(Path.Combine(Checkout.Root(), folder), pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(File.ReadAllBytes).Select(Decompress);

    public static IEnumerable<string> ReadTexts(string folder, string pattern) =>
        ReadFiles(folder, pattern).Select(Encoding.UTF8.GetString);

    public static IEnumerable<string> ReadLines(string folder, string pattern) =>
        ReadTexts(folder, pattern).SelectMany(static text => text.Split('\n', StringSplitOptions.RemoveEmptyEntries));

    public static IEnumerable<JsonElement> ReadJsonLines(string folder, string pattern) =>
        ReadLines(folder, pattern).Select(static line => JsonElement.Parse(line));

    /// <summary>Returns the bytes of each run of lines that have only hexadecimal digits.</summary>
    public static IEnumerable<byte[]> ReadHexBlocks(string folder, string pattern) => ReadTexts(folder, pattern)
        .SelectMany(static text => HexBlock().Matches(text))
        .Select(static block => Convert.FromHexString(block.Value.ReplaceLineEndings("")));

    /// <summary>Returns the HCL examples, and the HCL blocks of the documentation.</summary>
    public static IEnumerable<byte[]> ReadHcl() => ReadFiles("examples", "*.hcl").Concat(Encode(
        ReadTexts("docs", "*.md").SelectMany(static page => HclBlock().Matches(page)).Select(static block => block.Groups[1].Value)));

    public static IEnumerable<byte[]> Encode(params IEnumerable<string> texts) => texts.Select(Encoding.UTF8.GetBytes);

    /// <summary>Returns the text of a property, or null if the value is not an object with such a string.</summary>
    public static string? GetText(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement value)
        && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private static byte[] Decompress(byte[] content)
    {
        if (content is not [0x1f, 0x8b, ..]) return content;
        using var input = new GZipStream(new MemoryStream(content), CompressionMode.Decompress);
        using var output = new MemoryStream();
        input.CopyTo(output);
        return output.ToArray();
    }

    [GeneratedRegex("(^([0-9a-f]{2})+\n)+", RegexOptions.Multiline)]
    private static partial Regex HexBlock();

    [GeneratedRegex("```hcl\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex HclBlock();
}
