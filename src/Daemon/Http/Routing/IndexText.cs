using System.Globalization;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>Formats Raft indexes as header values. It caches recent ones, so that a repeated read allocates nothing. Thread safe.</summary>
internal static class IndexText
{
    private const int Slots = 1024;
    private const int DigitsMax = 20;

    private static readonly string?[] s_recent = new string?[Slots];

    public static string Format(ulong index)
    {
        Span<char> digits = stackalloc char[DigitsMax];
        index.TryFormat(digits, out int length, provider: CultureInfo.InvariantCulture);
        ref string? slot = ref s_recent[index % Slots];
        return slot is { } known && digits[..length].SequenceEqual(known) ? known : slot = new string(digits[..length]);
    }
}
