using System.Text.Json;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>The effort of all runs that have built the corpus.</summary>
internal sealed class Totals
{
    private static string FilePath => Path.Combine(Workspace.Root, "totals.json");

    /// <summary>The CPU time of the workers.</summary>
    public TimeSpan CpuTime { get; set; }

    /// <summary>The executions, by target.</summary>
    public Dictionary<string, long> Executions { get; init; } = [];

    public static Totals Load() => File.Exists(FilePath) ? JsonSerializer.Deserialize<Totals>(File.ReadAllBytes(FilePath))! : new Totals();

    public void Save() => Workspace.Write(FilePath, JsonSerializer.SerializeToUtf8Bytes(this));
}
