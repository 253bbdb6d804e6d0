using System.Text;
using System.Text.Json;
using Consul.Fast.Chaos.Tests.Lab;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>Parses KV API responses.</summary>
internal static class KvListing
{
    public static string Text(JsonElement entry)
    {
        JsonElement value = entry.GetProperty("Value");
        return value.ValueKind == JsonValueKind.Null ? "" : Encoding.UTF8.GetString(value.GetBytesFromBase64());
    }

    /// <summary>Returns the keys and values. A 404 means that the tree is empty.</summary>
    public static Dictionary<string, string> Read(Reply reply)
    {
        if (reply.Is(404)) return [];
        if (!reply.Is(200)) throw new InvalidOperationException($"The keys cannot be listed: {reply}");
        return reply.Response!.Json.EnumerateArray().ToDictionary(static entry => entry.GetProperty("Key").GetString()!, Text);
    }
}
