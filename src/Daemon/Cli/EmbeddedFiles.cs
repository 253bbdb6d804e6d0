using System.Reflection;

namespace Consul.Fast.Daemon.Cli;

/// <summary>The files of the repository that the binary embeds below one folder. The project file lists them.</summary>
/// <param name="folder">The start of their resource names, with a final slash.</param>
internal sealed class EmbeddedFiles(string folder)
{
    private static readonly Assembly s_program = typeof(EmbeddedFiles).Assembly;

    /// <summary>The sorted paths, relative to the folder.</summary>
    public IEnumerable<string> Names => s_program.GetManifestResourceNames()
        .Where(name => name.StartsWith(folder, StringComparison.Ordinal)).Select(name => name[folder.Length..])
        .Order(StringComparer.Ordinal);

    public byte[] Read(string name)
    {
        using Stream resource = s_program.GetManifestResourceStream(folder + name)!;
        byte[] content = new byte[resource.Length];
        resource.ReadExactly(content);
        return content;
    }
}
