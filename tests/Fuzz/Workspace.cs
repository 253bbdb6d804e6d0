using System.Security.Cryptography;

namespace Consul.Fast.Fuzz;

/// <summary>The files of the fuzzer, in <c>artifacts/fuzz</c>.</summary>
internal static class Workspace
{
    public static string Root { get; } = Path.Combine(Checkout.Root(), "artifacts", "fuzz");

    /// <summary>The instrumented copy of the program.</summary>
    public static string Build => Path.Combine(Root, "build");

    /// <summary>The inputs that reached new code, in a folder for each target.</summary>
    public static string Corpus => Path.Combine(Root, "corpus");

    /// <summary>The inputs that have not run on this build yet, in a folder for each target.</summary>
    public static string Queue => Path.Combine(Root, "queue");

    /// <summary>The inputs that failed in the latest run, each with a description, in a folder for each target.</summary>
    public static string Findings => Path.Combine(Root, "findings");

    public static string EarlierFindings => Path.Combine(Root, "earlier-findings");

    /// <summary>What lasts for one run: the coverage maps, and a folder for each worker.</summary>
    public static string Run => Path.Combine(Root, "run");

    public static string Hash(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content))[..16];

    /// <summary>Creates a folder if it is missing, and returns its path.</summary>
    public static string Folder(params string[] parts) => Directory.CreateDirectory(Path.Combine(parts)).FullName;

    /// <summary>Deletes the contents of a folder, and returns its path.</summary>
    public static string Clear(string folder)
    {
        Directory.Delete(Folder(folder), recursive: true);
        return Folder(folder);
    }

    /// <summary>Replaces a file atomically, because other processes read it, and its writer may be killed.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        string temporary = Path.Combine(Folder(Run), $"{Environment.ProcessId}.tmp");
        File.WriteAllBytes(temporary, content);
        File.Move(temporary, path, overwrite: true);
    }
}
