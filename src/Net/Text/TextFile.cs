using System.Text;

namespace Consul.Fast.Net.Text;

/// <summary>Reads user-supplied text files: UTF-8, or the encoding of a byte-order mark. Blocks the calling thread.</summary>
public static class TextFile
{
    public const string NotUtf8 = "the text is not UTF-8; save it in that encoding";

    /// <summary>Throws on invalid bytes, whose replacement would change a name, such as the key in a deny rule.</summary>
    public static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <exception cref="IOException">The file cannot be read, or has invalid UTF-8.</exception>
    public static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path, StrictUtf8);
        }
        catch (DecoderFallbackException ex)
        {
            throw new IOException(NotUtf8, ex);
        }
    }

    /// <inheritdoc cref="Read" path="/exception"/>
    public static ReadOnlyMemory<byte> ReadUtf8(string path) => Encoding.UTF8.GetBytes(Read(path));
}
