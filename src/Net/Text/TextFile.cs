using System.Text;

namespace Consul.Fast.Net.Text;

/// <summary>Reads user-supplied text files through <see cref="TextDecoder"/>. Blocks the calling thread.</summary>
public static class TextFile
{
    /// <summary>Returns the text as valid UTF-8.</summary>
    /// <exception cref="InvalidTextException">The encoding is not supported.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static ReadOnlyMemory<byte> ReadUtf8(string path) =>
        TextDecoder.TryDecode(File.ReadAllBytes(path), out ReadOnlyMemory<byte> text, out string error)
            ? text : throw new InvalidTextException(error);

    /// <inheritdoc cref="ReadUtf8" path="/exception"/>
    public static string Read(string path) => Encoding.UTF8.GetString(ReadUtf8(path).Span);

    /// <summary>Reads a PEM file. Invalid bytes become U+FFFD, because the comments between PEM blocks may use any encoding.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static string ReadPem(string path)
    {
        _ = TextDecoder.TryDecode(File.ReadAllBytes(path), out ReadOnlyMemory<byte> text, out _);
        return Encoding.UTF8.GetString(text.Span);
    }
}

/// <summary>A text file has an unsupported encoding. The message names the line, the column and the fix, but not the file.</summary>
public sealed class InvalidTextException(string message) : IOException(message);
