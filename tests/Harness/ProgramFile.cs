using System.Diagnostics;
using System.Reflection;

namespace Consul.Fast.Tests.Harness;

/// <summary>The binary under test: the one named by <c>CONSUL_FAST_BINARY</c>, or else the one built with the tests.</summary>
internal static class ProgramFile
{
    public const string Variable = "CONSUL_FAST_BINARY";

    private static readonly Lazy<bool> s_isStatic = new(static () =>
    {
        using Process version = Process.Start(new ProcessStartInfo(Find(), "version") { RedirectStandardOutput = true })!;
        return version.StandardOutput.ReadToEnd().Contains("Statically linked", StringComparison.Ordinal);
    });

    /// <summary>Whether the binary runs on the portable platform, as <c>tests/EndToEnd/portable.runsettings</c> selects.</summary>
    public static bool IsPortable => Environment.GetEnvironmentVariable("CONSUL_FAST_PLATFORM") == "portable";

    /// <summary>True when testing a published native binary. Strict timing assertions apply only then.</summary>
    public static bool IsPublished => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 };

    /// <summary>Whether the binary contains its libraries, so that a test cannot replace them.</summary>
    public static bool IsStatic => IsPublished && s_isStatic.Value;

    public static string FullPath { get; } = Find();

    private static string Find()
    {
        string path = Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } published
            ? Path.GetFullPath(published, Checkout.Root())
            : Path.Combine(Checkout.Root(), "src", "Daemon", "bin", Configuration(), "net11.0", "consul-fast");
        return File.Exists(path) ? path : throw new FileNotFoundException($"The program to test does not exist: {path}");
    }

    private static string Configuration() => typeof(ProgramFile).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .First(attribute => attribute.Key == "Configuration").Value!;
}
