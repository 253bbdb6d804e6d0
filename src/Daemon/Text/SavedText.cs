using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Text;

/// <summary>User-supplied text that is already in memory. <see cref="TextFile"/> reads such text from a file.</summary>
internal static class SavedText
{
    /// <inheritdoc cref="TextDecoder.TryDecode"/>
    public static bool TryDecode(ReadOnlyMemory<byte> saved, out ReadOnlyMemory<byte> text, out string error) =>
        TextDecoder.TryDecode(saved, out text, out error);
}
