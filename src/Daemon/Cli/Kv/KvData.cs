using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary>
/// Reads a raw value given as a literal, <c>@file</c> or <c>-</c>. The bytes are not modified. For text, use <see cref="TextInput"/>.
/// </summary>
internal static class KvData
{
    /// <summary>Returns the bytes that <paramref name="argument"/> refers to, or an error message.</summary>
    public static async Task<(byte[] Data, string? Error)> ReadAsync(string argument, CommandContext context)
    {
        if (argument.StartsWith('@')) return await ReadFileAsync(argument[1..]);
        if (argument != "-") return (System.Text.Encoding.UTF8.GetBytes(argument), null);
        using var input = new MemoryStream();
        await context.In.CopyToAsync(input, context.Cancellation);
        return (input.ToArray(), null);
    }

    private static async Task<(byte[] Data, string? Error)> ReadFileAsync(string path)
    {
        try
        {
            return (await File.ReadAllBytesAsync(path), null);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex) || ex is ArgumentException)
        {
            return ([], "Failed to read file: " + GoErrors.File("open", path, ex));
        }
    }
}
