using System.Buffers;
using System.Buffers.Text;
using System.Text;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Config.JoinTokens;

/// <summary>
/// Encodes a join token as <c>cf-KIND.CONTENT.CHECKSUM</c>: msgpack in URL-safe Base64, and the CRC-32C of the text before the last dot.
/// No error repeats any part of the text.
/// </summary>
internal static class JoinTokenText
{
    private const string ServerPrefix = "cf-server", ClientPrefix = "cf-client";
    private const int ChecksumLength = 8;

    public static string Format(JoinToken token)
    {
        var content = new ArrayBufferWriter<byte>();
        JoinTokenCodec.Write(new MsgPackWriter(content), token);
        string text = $"{GetPrefix(token)}.{Base64Url.EncodeToString(content.WrittenSpan)}";
        return $"{text}.{ComputeChecksum(text)}";
    }

    /// <summary>Ignores white space, because terminals and editors wrap a long line.</summary>
    /// <param name="source">Names the text in errors.</param>
    /// <exception cref="ConfigException">The text is not an intact join token.</exception>
    public static JoinToken Parse(string text, string source) => RemoveWhiteSpace(text).Split('.') switch
    {
        [not (ServerPrefix or ClientPrefix), ..] => throw new ConfigException(
            $"{source} is not a join token, which starts with \"{ServerPrefix}.\" or \"{ClientPrefix}.\". "
            + $"An agent reads the token from a file if {JoinTokenSettings.Variable}{VariableNames.FileSuffix} has its path"),
        [_] or [_, _] or [_, _, { Length: < ChecksumLength }] => throw new ConfigException($"{source} is truncated. Copy the whole token"),
        [string prefix, string content, string checksum] when checksum == ComputeChecksum($"{prefix}.{content}")
            && Decode(content) is { } token && GetPrefix(token) == prefix => token,
        _ => throw new ConfigException($"{source} is mistyped: its checksum does not match. Copy the token again"),
    };

    private static string RemoveWhiteSpace(string text) => string.Concat(text.Where(static c => !char.IsWhiteSpace(c)));

    private static string GetPrefix(JoinToken token) => token.IsForServer ? ServerPrefix : ClientPrefix;

    private static string ComputeChecksum(string text) => $"{Crc32C.Compute(Encoding.UTF8.GetBytes(text)):x8}";

    private static JoinToken? Decode(string content)
    {
        if (!Base64Url.IsValid(content)) return null;
        var reader = new MsgPackReader(Base64Url.DecodeFromChars(content));
        JoinToken token = JoinTokenCodec.Read(ref reader);
        return reader.Failed ? null : token;
    }
}
