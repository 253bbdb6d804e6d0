using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Reads the text input of commands as <see cref="TextFile"/> does. Results are valid UTF-8.</summary>
internal static class TextInput
{
    /// <summary>Reads a literal, <c>@file</c>, or <c>-</c> for standard input.</summary>
    public static async Task<(ReadOnlyMemory<byte> Text, string? Error)> ReadArgumentAsync(string argument, CommandContext context)
    {
        if (argument == "-") return await ReadStandardInputAsync(context);
        if (!argument.StartsWith('@')) return (Encoding.UTF8.GetBytes(argument), null);
        (ReadOnlyMemory<byte> text, string? error) = ReadFile(argument[1..]);
        return (text, error is null ? null : "Failed to read file: " + error);
    }

    /// <inheritdoc cref="ReadArgumentAsync"/>
    public static async Task<(string Text, string? Error)> ReadStringAsync(string argument, CommandContext context)
    {
        (ReadOnlyMemory<byte> text, string? error) = await ReadArgumentAsync(argument, context);
        return (Encoding.UTF8.GetString(text.Span), error);
    }

    /// <summary>Reads an argument with ACL rules, and rejects it if its line endings turn rules into a comment.</summary>
    public static async Task<(string Text, string? Error)> ReadRulesAsync(string argument, CommandContext context)
    {
        (string text, string? error) = await ReadStringAsync(argument, context);
        return (text, error ?? RulesReview.CheckLineEndings(text));
    }

    public static (ReadOnlyMemory<byte> Text, string? Error) ReadFile(string path)
    {
        try
        {
            return (TextFile.ReadUtf8(path), null);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex) || ex is ArgumentException)
        {
            return (default, GoErrors.File("open", path, ex));
        }
    }

    public static async Task<(ReadOnlyMemory<byte> Text, string? Error)> ReadStandardInputAsync(CommandContext context)
    {
        using var input = new StreamReader(context.In, TextFile.StrictUtf8, leaveOpen: true);
        try
        {
            return (Encoding.UTF8.GetBytes(await input.ReadToEndAsync(context.Cancellation)), null);
        }
        catch (DecoderFallbackException)
        {
            return (default, "standard input: " + TextFile.NotUtf8);
        }
    }
}
