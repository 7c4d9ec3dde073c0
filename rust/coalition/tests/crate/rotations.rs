//! One handshake verifies the proofs from before and after a rotation.

use std::fs;
use std::net::TcpListener;

use coalition::File;

use crate::support::Folder;

const HOSTS: [&str; 3] = ["north", "south", "east"];

struct Hosts(Folder);

impl Drop for Hosts {
    fn drop(&mut self) {
        for name in HOSTS {
            self.0.coalition(&format!("host stop {name}"));
        }
    }
}

fn start() -> Hosts {
    let folder = Folder::new("rotations");
    let ports = HOSTS.map(|_| TcpListener::bind("127.0.0.1:0").unwrap());
    for (name, port) in HOSTS.iter().zip(&ports) {
        let at = port.local_addr().unwrap();
        let contact = folder.coalition(&format!("host init {at} --name {name} --dir {name}"));
        folder.write(&format!("{name}.host"), &contact);
    }
    folder.write(
        "map.toml",
        "schema_version = 1\nkind = 'organism'\nname = 'berths'\n\
         surface = [{ kind = 'map', name = 'ships', layout = 'u16>u16' }]\n",
    );
    folder.coalition("key new operator.key");
    folder.coalition(
        "compose organism berths map.toml --key operator.key --public -o berths.toml \
         --hosts north.host south.host east.host",
    );
    // With the clause `listed`, admitting a writer would need no rotation.
    let composed = fs::read_to_string(folder.0.join("berths.toml")).unwrap();
    folder.write("berths.toml", &composed.replace("\"listed\"", "\"peers\""));
    let hosts = Hosts(folder);
    for (name, port) in HOSTS.iter().zip(ports) {
        drop(port);
        hosts.0.coalition(&format!("host start berths.toml --dir {name} --no-systemd"));
    }
    hosts
}

#[test]
fn each_handshake_verifies_both_proofs() {
    let hosts = start();
    let folder = &hosts.0;
    folder.coalition("put berths.toml 7 42 --key operator.key --timeout 60");
    folder.coalition("handshake north -o first");
    folder.coalition("get first 7 --proof old.proof");

    let writer = folder.coalition("key new writer.key");
    let rotate = format!("rotate north --admit {writer} --key operator.key -o june --timeout 60");
    folder.coalition(&format!("{rotate} --detach"));
    for name in &HOSTS[..2] {
        folder.coalition(&format!("host agree {name} --yes"));
    }
    folder.eventually(&rotate);
    folder.coalition("handshake first --follow -o last --timeout 60");
    folder.coalition("get last 7 --proof new.proof");

    for site in ["first", "last"] {
        let file = File::open(folder.0.join(site)).unwrap();
        let [old, new] = ["old.proof", "new.proof"].map(|name| {
            file.check_entry::<u16, u16>(&fs::read(folder.0.join(name)).unwrap()).unwrap()
        });
        assert_eq!((old.value, new.value), (Some(42), Some(42)));
        assert_ne!(old.deployment, new.deployment);
    }
}
