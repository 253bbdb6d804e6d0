using System.Text;
using Consul.Fast.Daemon.Config.Hcl;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>Reads configuration files and directories.</summary>
internal static class FileSource
{
    private static readonly Comparer<byte[]> ByteOrder =
        Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    /// <summary>
    /// Reads and decodes every file in <paramref name="paths"/>, in order. Files in a directory are sorted bytewise by name.
    /// </summary>
    /// <param name="format"><c>json</c>, <c>hcl</c>, or empty to detect the format from each file's extension.</param>
    /// <param name="skip">Called with each file whose format is unknown.</param>
    /// <param name="exclude">Selects files to omit.</param>
    /// <exception cref="ConfigException">A file cannot be read or is not a valid configuration.</exception>
    public static IEnumerable<ConfigLayer> Read(
        IEnumerable<string> paths, string format, Action<string> skip, Predicate<string>? exclude = null)
    {
        if (format is not ("" or "json" or "hcl")) throw new ConfigException("config: -config-format must be either 'hcl' or 'json'");
        foreach (string path in paths)
        {
            foreach (string file in GetFiles(path))
            {
                if (exclude?.Invoke(file) != true && Parse(file, named: file == path, format, skip) is { } source)
                    yield return new(ConfigLayerKind.File, $"file {file}", source) { FilePath = file };
            }
        }
    }

    /// <summary>Parses and decodes one configuration text.</summary>
    /// <param name="source">The name of the source in error messages.</param>
    public static ConfigObject Parse(string text, bool json, string source)
    {
        if (TryParseRaw(text, json, out ConfigObject raw, out string error)) return SourceDecoder.Decode(raw, source);
        // A syntax error quotes the offending text, such as a token without quotes. After a reload, the API shows that error.
        throw new ConfigException($"failed to parse {source}: {Secrets.RedactRandomWords(error)}");
    }

    /// <summary>Parses and decodes the HCL or JSON of a flag or a variable.</summary>
    public static ConfigObject ParseFragment(string text, string source) => Parse(text, json: false, source);

    /// <summary>Parses JSON or HCL without validating the keys. JSON in an HCL source may have trailing commas.</summary>
    public static bool TryParseRaw(string text, bool json, out ConfigObject raw, out string error) =>
        json || text.AsSpan().TrimStart(" \t\r\n") is ['{', ..]
            ? JsonText.TryParse(Encoding.UTF8.GetBytes(text), finalCommas: !json, out raw, out error)
            : HclReader.TryParse(text, out raw, out error);

    private static IEnumerable<string> GetFiles(string path)
    {
        if (!Directory.Exists(path)) return [path];
        try
        {
            return [.. Directory.EnumerateFiles(path).OrderBy(Encoding.UTF8.GetBytes, ByteOrder)];
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            throw new ConfigException($"config: Readdir failed on {path}. {path}: {GoErrors.Reason(e)}", e);
        }
    }

    /// <param name="named">Whether the user specified the file directly, rather than its directory.</param>
    private static ConfigObject? Parse(string file, bool named, string format, Action<string> skip)
    {
        // A symlink has the format of its target, unless the user specified it and only the link's name has a known extension.
        string? kind = format.Length > 0 ? format : GetFormat(GetTarget(file)) ?? (named ? GetFormat(file) : null);
        if (!File.Exists(file)) throw new ConfigException($"config: Open failed on {file}. open {file}: no such file or directory");
        if (kind is null)
        {
            skip(file);
            return null;
        }

        string text = ReadText(file);
        if (text.Length == 0) return null;
        ConfigObject source = Parse(text, kind == "json", file);
        ConfigDirectoryPaths.Resolve(source, file);
        return source;
    }

    /// <summary>A named pipe has no length whatever it delivers, so such a file is also read.</summary>
    public static bool IsEmpty(string file) => new FileInfo(file) is { Exists: true, Length: 0 } && ReadText(file).Length == 0;

    private static string ReadText(string file)
    {
        try
        {
            return TextFile.Read(file);
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            throw new ConfigException($"config: Open failed on {file}. {GoErrors.File("open", file, e)}", e);
        }
    }

    private static string GetTarget(string file)
    {
        try
        {
            return File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName ?? file;
        }
        catch (IOException)
        {
            // A broken link is reported as a missing file by the caller.
            return file;
        }
    }

    private static string? GetFormat(string file)
    {
        if (file.EndsWith(".json", StringComparison.Ordinal)) return "json";
        return file.EndsWith(".hcl", StringComparison.Ordinal) ? "hcl" : null;
    }
}
