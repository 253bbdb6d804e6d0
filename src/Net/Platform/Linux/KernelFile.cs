using System.Buffers.Text;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Reads the kernel's small files without allocating a buffer, so that polling them does not grow an idle agent's heap.</summary>
internal static class KernelFile
{
    /// <summary>Returns the start of a file, or nothing if the file is missing or unreadable.</summary>
    public static ReadOnlySpan<byte> Read(string path, Span<byte> buffer)
    {
        if (!File.Exists(path)) return default;
        try
        {
            using SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite);
            return buffer[..RandomAccess.Read(file, buffer, fileOffset: 0)];
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    /// <summary>Returns the number at the start of a column, or 0 if there is none. Spaces separate the columns.</summary>
    public static long GetNumber(ReadOnlySpan<byte> text, int column)
    {
        foreach (Range range in text.Split((byte)' '))
        {
            if (column-- == 0) return Utf8Parser.TryParse(text[range], out long number, out _) ? number : 0;
        }

        return 0;
    }
}
