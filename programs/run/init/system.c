/* system.c - a guest's file systems, console, modules and network (init.h). */
#include "init.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <net/route.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <termios.h>
#include <unistd.h>

#define SYSTEM_CONSOLE "/dev/ttyS0"
#define SYSTEM_MODULE_COMPRESSED 4 /* MODULE_INIT_COMPRESSED_FILE, of Linux 5.17 */

int system_mount(const char *type, const char *at, unsigned long flags, const char *options)
{
    mkdir(at, 0755);
    return mount(type, at, type, flags, options) == 0 ? 0 : os_fail(at);
}

/* pivot_root refuses the kernel's first root, and the runner's sandbox needs it. A bind mount of
 * the same files on top of that root is an ordinary one. */
static int system_remount_root(void)
{
    mkdir("/proc", 0755);
    if (mount("/", "/proc", NULL, MS_BIND, NULL) != 0 || chdir("/proc") != 0 ||
        mount(".", "/", NULL, MS_MOVE, NULL) != 0 || chroot(".") != 0 || chdir("/") != 0 ||
        chmod("/", 0755) != 0)
        return os_fail("mounting the root");
    return 0;
}

/* Programs get the line for writing only. It is raw and nobody's controlling terminal, so nothing
 * that the host types becomes a signal or an echo. */
static int system_open_console(int *ret)
{
    int out = open(SYSTEM_CONSOLE, O_WRONLY | O_NOCTTY | O_NONBLOCK);
    struct termios mode;

    if (out < 0 || tcgetattr(out, &mode) != 0)
        return os_fail(SYSTEM_CONSOLE);
    cfmakeraw(&mode);
    mode.c_iflag |= IGNBRK;
    mode.c_cflag |= CLOCAL;
    if (tcsetattr(out, TCSAFLUSH, &mode) != 0 || fcntl(out, F_SETFL, 0) != 0 ||
        dup2(out, STDOUT_FILENO) < 0 || dup2(out, STDERR_FILENO) < 0 ||
        dup2(open("/dev/null", O_RDONLY), STDIN_FILENO) < 0)
        return os_fail(SYSTEM_CONSOLE);
    closefrom(STDERR_FILENO + 1);
    *ret = open(SYSTEM_CONSOLE, O_RDONLY | O_NOCTTY | O_CLOEXEC);
    return *ret >= 0 ? 0 : os_fail(SYSTEM_CONSOLE);
}

int system_start(int *ret_console)
{
    /* /run and /tmp stay on the root, which is in memory too: a mount would hide measured files. */
    static const struct {
        const char *type, *at, *options;
    } mounts[] = {
        {"proc", "/proc"},
        {"sysfs", "/sys"},
        {"securityfs", "/sys/kernel/security"},
        {"cgroup2", "/sys/fs/cgroup"},
        {"tmpfs", "/dev/shm"},
    };
    static const char *const folders[] = {"/etc", "/root", "/run", "/tmp", "/var", "/var/lib"};
    static const char *const links[][2] = {{"/proc/self/fd", "/dev/fd"},
                                           {"fd/0", "/dev/stdin"},
                                           {"fd/1", "/dev/stdout"},
                                           {"fd/2", "/dev/stderr"}};

    umask(022);
    if (system_remount_root() != 0 || system_mount("devtmpfs", "/dev", MS_NOSUID, NULL) != 0 ||
        system_open_console(ret_console) != 0 ||
        system_mount("devpts", "/dev/pts", MS_NOSUID | MS_NOEXEC, "ptmxmode=0666") != 0)
        return MK_EIO;
    for (size_t i = 0; i < MK_COUNT(mounts); i++)
        if (system_mount(mounts[i].type, mounts[i].at, INIT_INERT, NULL) != 0)
            return MK_EIO;
    for (size_t i = 0; i < MK_COUNT(links); i++)
        if (symlink(links[i][0], links[i][1]) != 0)
            return os_fail(links[i][1]);
    for (size_t i = 0; i < MK_COUNT(folders); i++)
        mkdir(folders[i], 0755);
    if (chmod("/tmp", 01777) != 0)
        return os_fail("/tmp");
    return os_set("/proc/sys/kernel/sysrq", "0");
}

static int system_load_module(const char *path)
{
    const char *suffix = strrchr(path, '.');
    int flags = suffix != NULL && strcmp(suffix, ".ko") == 0 ? 0 : SYSTEM_MODULE_COMPRESSED;
    int fd = open(path, O_RDONLY | O_CLOEXEC), rv = 0;

    if (fd < 0)
        return os_fail(path);
    /* ENODEV is how a driver says that its hardware is absent, as TDX is under emulation. */
    if (syscall(SYS_finit_module, fd, "", flags) != 0 && errno != ENODEV && errno != EEXIST)
        rv = os_fail(path);
    close(fd);
    return rv;
}

static struct sockaddr system_address(const char *text)
{
    union {
        struct sockaddr_in in;
        struct sockaddr any;
    } u = {.in = {.sin_family = AF_INET}};

    inet_pton(AF_INET, text, &u.in.sin_addr);
    return u.any;
}

/* The addresses are fixed, so there is no DHCP client for the host to talk to. */
static int system_start_network(void)
{
    struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    struct ifreq address = {.ifr_name = "eth0", .ifr_addr = system_address(GUEST_ADDRESS)};
    struct ifreq mask = {.ifr_name = "eth0", .ifr_netmask = system_address(GUEST_NETMASK)};
    struct ifreq up = {.ifr_name = "eth0", .ifr_flags = IFF_UP | IFF_MULTICAST};
    struct rtentry route = {.rt_dst = system_address("0.0.0.0"),
                            .rt_genmask = system_address("0.0.0.0"),
                            .rt_gateway = system_address(GUEST_GATEWAY),
                            .rt_flags = RTF_UP | RTF_GATEWAY};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), rv = 0;

    if (fd < 0)
        return os_fail("the network");
    if (ioctl(fd, SIOCSIFFLAGS, &loopback) != 0 || ioctl(fd, SIOCSIFADDR, &address) != 0 ||
        ioctl(fd, SIOCSIFNETMASK, &mask) != 0 || ioctl(fd, SIOCSIFFLAGS, &up) != 0 ||
        ioctl(fd, SIOCADDRT, &route) != 0)
        rv = os_fail("the network, eth0");
    close(fd);
    return rv;
}

static int system_write_default(const char *path, const char *text)
{
    return access(path, F_OK) == 0 ? 0 : os_write(path, MK_BYTES(text, strlen(text)));
}

int system_configure(void)
{
    static const char hostname[] = "guest";
    char *rest = os_read(GUEST_MODULES), *path;

    while ((path = strsep(&rest, "\n")) != NULL)
        if (*path != '\0' && system_load_module(path) != 0)
            return MK_EIO;
    if (sethostname(hostname, strlen(hostname)) != 0)
        return os_fail("the host name");
    if (system_write_default("/etc/hosts", "127.0.0.1 localhost guest\n") != 0 ||
        system_write_default("/etc/resolv.conf", "nameserver " GUEST_RESOLVER "\n") != 0)
        return MK_EIO;
    return system_start_network();
}
