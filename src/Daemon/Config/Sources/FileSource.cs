using System.Diagnostics.CodeAnalysis;
using System.Text;
using Consul.Fast.Daemon.Config.Hcl;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>Reads configuration files and directories.</summary>
internal static class FileSource
{
    private static readonly Comparer<byte[]> ByteOrder =
        Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    /// <summary>Reads and decodes every file that <paramref name="paths"/> name, in order; directories in byte order of names.</summary>
    /// <param name="format"><c>json</c>, <c>hcl</c>, or empty to go by the name of each file.</param>
    /// <param name="warnings">Gets a line for every file that was skipped.</param>
    /// <exception cref="ConfigException">Something cannot be read or is not a configuration.</exception>
    public static IEnumerable<ConfigObject> Read(IEnumerable<string> paths, string format, ICollection<string> warnings)
    {
        if (format is not ("" or "json" or "hcl")) throw new ConfigException("config: -config-format must be either 'hcl' or 'json'");
        foreach (string path in paths)
        {
            foreach (string file in FilesOf(path))
            {
                if (Parse(file, named: file == path, format, warnings) is { } source) yield return source;
            }
        }
    }

    /// <summary>Parses and decodes one text.</summary>
    /// <param name="saved">As it was saved; see <see cref="TextDecoder"/>.</param>
    /// <param name="source">The name of the text in messages.</param>
    public static ConfigObject Parse(ReadOnlyMemory<byte> saved, bool json, string source)
    {
        ConfigObject? raw = null;
        bool valid = TextDecoder.TryDecode(saved, out ReadOnlyMemory<byte> text, out string error)
            && TryRead(text.Span, json, out raw, out error);
        return valid ? SourceDecoder.Decode(raw!, source) : throw new ConfigException($"failed to parse {source}: {error}");
    }

    /// <summary>Parses a text in either language. Its keys may be any.</summary>
    public static bool TryParseRaw(ReadOnlyMemory<byte> saved, [NotNullWhen(true)] out ConfigObject? raw, out string error)
    {
        raw = null;
        return TextDecoder.TryDecode(saved, out ReadOnlyMemory<byte> text, out error)
            && TryRead(text.Span, json: false, out raw, out error);
    }

    /// <summary>JSON in an HCL text follows HCL where it is more generous.</summary>
    private static bool TryRead(ReadOnlySpan<byte> text, bool json, out ConfigObject raw, out string error) => json || StartsWithBrace(text)
        ? JsonText.TryParse(text, finalCommas: !json, out raw, out error)
        : HclReader.TryParse(Encoding.UTF8.GetString(text), out raw, out error);

    private static bool StartsWithBrace(ReadOnlySpan<byte> text)
    {
        int first = text.IndexOfAnyExcept(" \t\r\n"u8);
        return first >= 0 && text[first] == (byte)'{';
    }

    private static IEnumerable<string> FilesOf(string path)
    {
        if (!Directory.Exists(path)) return [path];
        try
        {
            return [.. Directory.EnumerateFiles(path).OrderBy(Encoding.UTF8.GetBytes, ByteOrder)];
        }
        catch (Exception e) when (GoErrors.IsFileFault(e))
        {
            throw new ConfigException($"config: Readdir failed on {path}. {path}: {GoErrors.Reason(e, "")}", e);
        }
    }

    /// <param name="named">Named by the user, not found in a directory.</param>
    private static ConfigObject? Parse(string file, bool named, string format, ICollection<string> warnings)
    {
        // A link has the format of its target, unless the user named it and only its own name has a known extension.
        string? kind = format.Length > 0 ? format : FormatOf(TargetOf(file)) ?? (named ? FormatOf(file) : null);
        if (!File.Exists(file)) throw new ConfigException($"config: Open failed on {file}. open {file}: no such file or directory");
        if (kind is null)
        {
            warnings.Add($"skipping file {file}, extension must be .hcl or .json, or config format must be set");
            return null;
        }

        ReadOnlyMemory<byte> text;
        try
        {
            text = TextFile.ReadUtf8(file);
        }
        catch (InvalidTextException ex)
        {
            throw new ConfigException($"failed to parse {file}: {ex.Message}", ex);
        }
        catch (Exception e) when (GoErrors.IsFileFault(e))
        {
            throw new ConfigException($"config: Open failed on {file}. {GoErrors.File("open", file, e)}", e);
        }

        return text.Length == 0 ? null : Parse(text, kind == "json", file);
    }

    private static string TargetOf(string file)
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

    private static string? FormatOf(string file)
    {
        if (file.EndsWith(".json", StringComparison.Ordinal)) return "json";
        return file.EndsWith(".hcl", StringComparison.Ordinal) ? "hcl" : null;
    }
}
