using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Json;

/// <summary>Writer options for compact and indented JSON responses.</summary>
internal static class JsonLayout
{
    /// <summary>Stored free-form configuration may be nested arbitrarily deep, and the enclosing structs add further levels.</summary>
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
