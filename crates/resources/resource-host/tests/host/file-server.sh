#!/bin/sh
# Stands in for smbd, which listens at its port until it is ended, and for smbcontrol, which is asked to tell it something.
S=$(dirname "$0")
case $(basename "$0") in
    smbd)
        echo $$ >"$S/pid.new"
        mv "$S/pid.new" "$S/pid"
        exec "$S/lab" listen 127.0.0.1:445
        ;;
    smbcontrol)
        shift
        echo "$*" >>"$S/told"
        ;;
esac
