using System.IO.Compression;
using System.Reflection;
using System.Text;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// The files of the web interface that are in the program. All but the page itself are named by their common version, so that
/// browsers keep them for ever.
/// </summary>
internal sealed class UiFiles
{
    private const string ResourceFolder = "ui/";
    private const string Script = "app.js";

    private readonly Dictionary<string, UiFile> _files = new(StringComparer.Ordinal);

    private UiFiles(SortedDictionary<string, string> texts)
    {
        texts.Remove(UiPage.FileName, out string? page);
        texts.Remove(ProviderFrame.HostScript, out string? host);
        ProviderHost = host!;
        var areModules = texts.ToLookup(static file => file.Key.EndsWith(".js", StringComparison.Ordinal));
        foreach ((string name, string text) in areModules[false].Append(new(Script, ModuleLinker.Link(areModules[true], Script))))
        {
            byte[] content = Encoding.UTF8.GetBytes(text);
            _files.Add(name, new UiFile(UiFile.TypeOf(name), content, Compress(content), UiFile.TagOf(content)));
        }

        Version = UiFile.TagOf(Encoding.UTF8.GetBytes(page + string.Concat(_files.Select(static file => file.Key + file.Value.ETag))));
        Page = UiPage.Prepare(page!, Version);
    }

    public string Version { get; }

    /// <summary>The page, without what depends on its address.</summary>
    public string Page { get; }

    /// <inheritdoc cref="ProviderFrame.HostScript"/>
    public string ProviderHost { get; }

    public IReadOnlyDictionary<string, UiFile> All => _files;

    /// <summary>Reads, links and compresses everything: at the first request, not at the start.</summary>
    public static UiFiles Load()
    {
        Assembly program = typeof(UiFiles).Assembly;
        var texts = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string resource in program.GetManifestResourceNames())
        {
            if (!resource.StartsWith(ResourceFolder, StringComparison.Ordinal)) continue;
            using var reader = new StreamReader(program.GetManifestResourceStream(resource)!);
            texts.Add(resource[ResourceFolder.Length..], reader.ReadToEnd());
        }

        return new UiFiles(texts);
    }

    private static byte[] Compress(byte[] content)
    {
        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionLevel.SmallestSize)) gzip.Write(content);
        return output.ToArray();
    }
}
