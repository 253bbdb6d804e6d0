using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Json;

/// <summary>The two layouts of JSON answers.</summary>
internal static class JsonLayout
{
    /// <summary>Stored settings may be nested as deep as somebody liked; what holds them needs some levels of its own.</summary>
    public const int MaxDepth = 1 << 20;

    public static readonly JsonWriterOptions Compact = new()
    {
        Encoder = GoJsonEncoder.Instance,
        SkipValidation = true,
        MaxDepth = MaxDepth,
    };

    public static readonly JsonWriterOptions Indented = new()
    {
        Encoder = GoJsonEncoder.Instance,
        SkipValidation = true,
        MaxDepth = MaxDepth,
        Indented = true,
        IndentSize = 4,
        NewLine = "\n",
    };
}
