using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Limits the structure of a JSON request body. A length limit alone does not bound the decoding cost: three bytes can become a record of
/// hundreds of bytes.
/// </summary>
internal static class JsonBodyLimits
{
    public const int MaxValues = 262_144;

    /// <summary>The maximum number of objects and arrays.</summary>
    public const int MaxContainers = 32_768;

    /// <summary>The parser revisits a value for each level above it, so a body nested deeper than this gets a lower limit.</summary>
    public const int DeepNesting = 256;

    public const int MaxValuesIfDeep = 16_384;

    /// <summary>Scans without allocating. Syntax errors are left to the decoder, which stops at them before it builds anything.</summary>
    /// <returns>The error message if the body exceeds a limit, otherwise null.</returns>
    public static string? Check(ReadOnlySpan<byte> body)
    {
        var scanner = new JsonScanner(body);
        if (scanner.Scan() is not null) return null;
        if (scanner.Containers > MaxContainers) return $"Request body has too many JSON objects and arrays, max: {MaxContainers}";
        if (scanner.Values > MaxValues) return $"Request body has too many JSON values, max: {MaxValues}";
        return scanner.Depth > DeepNesting && scanner.Values > MaxValuesIfDeep
            ? $"Request body has too many JSON values for more than {DeepNesting} levels of nesting, max: {MaxValuesIfDeep}" : null;
    }
}
