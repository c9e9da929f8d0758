using System.Net.Sockets;
using Redoubt.Compute.Configuration;
using Redoubt.Control.Streams;
using Redoubt.Processes;

namespace Redoubt.Compute.Reader;

/// <summary>The folder that a reader shares with its stream: the socket for orders, and a folder for PostgreSQL's socket.</summary>
/// <remarks>PostgreSQL asks for no password there, so only the agent's user and PostgreSQL's can reach either socket.</remarks>
internal sealed class SocketFolder(ComputeOptions options, OsAccount account) : IDisposable
{
    private const UnixFileMode PrivateFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode PrivateFolder = PrivateFile | UnixFileMode.UserExecute;
    private readonly string _folder = Path.GetDirectoryName(options.ReaderSocket)!;
    private bool _listens;

    /// <summary>Where PostgreSQL listens.</summary>
    public string OfPostgres => Path.Combine(_folder, "pg");

    /// <summary>Binds the socket for orders, replacing one that a killed reader has left.</summary>
    /// <exception cref="IOException">The folder belongs to another user, who could put sockets there.</exception>
    public void Listen(Socket listener)
    {
        _ = PrivateFiles.CreateFolder(options.DataDir, account);
        if (!Directory.Exists(_folder))
        {
            // PostgreSQL's user needs the execute permission to reach its own subfolder.
            Directory.CreateDirectory(_folder, PrivateFolder);
            File.SetUnixFileMode(_folder, PrivateFolder | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        }

        if (!NativeFile.IsOwnedByUs(_folder, account))
        {
            throw new IOException("its folder belongs to another user; remove that folder");
        }

        File.Delete(options.ReaderSocket!);
        listener.Bind(new UnixDomainSocketEndPoint(options.ReaderSocket!));
        File.SetUnixFileMode(options.ReaderSocket!, PrivateFile);
        listener.Listen();
        _listens = true;
    }

    /// <summary>Recreates <see cref="OfPostgres"/>, because a killed server's lock file may name a process that exists again.</summary>
    public void RenewForPostgres()
    {
        DeleteOfPostgres();
        Directory.CreateDirectory(OfPostgres, PrivateFolder);
        NativeFile.ChangeOwner(OfPostgres, account);
    }

    /// <summary>Removes PostgreSQL's folder. In shared memory, which no cluster's deletion clears, it also removes itself.</summary>
    public void Dispose()
    {
        try
        {
            if (_listens)
            {
                DeleteOfPostgres();
                if (_folder != options.DataDir
                    && options.ReaderSocket == ReaderSocketPath.For(options.DataDir, SharedMemory.FolderOrTemp()))
                {
                    Directory.Delete(_folder, recursive: true);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start recreates the folder.
        }
    }

    private void DeleteOfPostgres()
    {
        if (Directory.Exists(OfPostgres))
        {
            Directory.Delete(OfPostgres, recursive: true);
        }
    }
}
